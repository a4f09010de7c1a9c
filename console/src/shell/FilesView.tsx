/** The problems in the files that were given to `crdkit ui`. */

import { FILES_FORBIDDEN, type Session } from "../api/session";
import { ShowMore } from "../components/controls";
import { FindingItem } from "../components/FindingItem";
import { ErrorState } from "../components/states";
import { linkTo } from "../lib/route";

export function FilesView({ session: { fileProblems } }: { session: Session }) {
  if (!fileProblems) return <ErrorState error={FILES_FORBIDDEN} />;
  return (
    <div class="stack" tabIndex={0}>
      <h1>File problems</h1>
      <p class="muted">
        {fileProblems.length
          ? "The server rejects objects with errors. When you save a file, its changes are applied."
          : "There are none."}
      </p>
      <ShowMore items={fileProblems}>
        {({ id, file, object, findings, crd }) => (
          <section class="card">
            <div class="row spread">
              <h2>{object || file}</h2>
              {crd && (
                <a class="button" href={linkTo("playground", { file, problem: id })}>
                  Fix in playground
                </a>
              )}
            </div>
            {findings.map((finding) => (
              <FindingItem finding={finding}>
                {file}:{finding.line}
              </FindingItem>
            ))}
          </section>
        )}
      </ShowMore>
    </div>
  );
}
