/** The bar at the top of the page. */

import { useRef } from "preact/hooks";
import { signOut, type Session } from "../api/session";
import { Icon } from "../components/Icon";
import { counted } from "../lib/format";
import { linkTo, linkWith, type Params, type View } from "../lib/route";
import { ThemeButton } from "./ThemeButton";

export const TITLES = { crds: "CRDs", playground: "Playground", objects: "Objects", files: "File problems" };
const MAIN_VIEWS = [
  ["crds", "tree"],
  ["playground", "play"],
  ["objects", "table"],
] as const;

export function Brand() {
  return (
    <span class="brand">
      <img src="/icon.svg" alt="" />
      crdkit
    </span>
  );
}

interface Props {
  session: Session;
  current: View;
  params: Params;
  /** The CRD that was shown last. */
  crd?: string;
}

/** The link to a view leads back to where the user left it, unless another CRD has been shown since. */
export function Header({ session, current, params, crd }: Props) {
  const visits = useRef(new Map<View, { link: string; crd?: string }>()).current;
  // A draft that started from the example or from a file belongs to no CRD on the server.
  visits.set(current, { link: linkWith({}), crd: current === "playground" ? params.name : crd });

  function linkToView(view: View): string {
    const visit = visits.get(view);
    if (visit && (view === current || visit.crd === crd)) return visit.link;
    return linkTo(view, view === "objects" ? { resource: crd } : { name: crd });
  }

  const problems = session.fileProblems?.flatMap((entry) => (entry.isConsequence ? [] : entry.findings)).length ?? 0;
  return (
    <header class="header">
      <Brand />
      <nav aria-label="Views">
        {MAIN_VIEWS.map(([view, icon]) => (
          <a key={view} href={linkToView(view)} aria-current={view === current && "page"}>
            <Icon name={icon} />
            {TITLES[view]}
          </a>
        ))}
      </nav>
      {problems > 0 && (
        <a class="badge tone-warning" href={linkTo("files")}>
          <Icon name="warning" />
          {counted(problems, "file problem")}
        </a>
      )}
      <span class="muted identity">
        Kubernetes {session.kubeVersion} · {session.user}
      </span>
      <ThemeButton />
      <button class="button quiet" onClick={signOut}>
        Sign out
      </button>
    </header>
  );
}
