/** The problems in the files that were given to `crdkit ui`. */

import type { Session } from "../api/session";
import { ShowMore } from "../components/controls";
import { FindingItem } from "../components/FindingItem";
import { linkTo } from "../lib/route";

export function FilesView({ session: { fileProblems } }: { session: Session }) {
  return (
    <div class="stack" tabIndex={0}>
      <h1>File problems</h1>
      <p class="muted">
        {fileProblems.length
          ? "Objects with errors were not applied. A file is applied again when you save it."
          : "There are none."}
      </p>
      <ShowMore items={[...fileProblems.entries()]}>
        {([index, { file, object, findings, crd }]) => (
          <section class="card" key={index}>
            <div class="row spread">
              <h2>{object || file}</h2>
              {crd && (
                <a class="button" href={linkTo("playground", { problem: String(index) })}>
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
