/** The bar at the top of the page. */

import { useRef } from "preact/hooks";
import { signOut, type Session } from "../api/session";
import { Icon } from "../components/Icon";
import { counted } from "../lib/format";
import { linkTo, linkWith, type View } from "../lib/route";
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

/** The link to a view leads back to where the user left it, or at first to the `crd` that was shown last. */
export function Header({ session, current, crd }: { session: Session; current: View; crd?: string }) {
  const lastVisited = useRef(new Map<View, string>()).current.set(current, linkWith({}));
  const problems = session.fileProblems.flatMap(({ findings }) => findings).length;
  return (
    <header class="header">
      <Brand />
      <nav aria-label="Views">
        {MAIN_VIEWS.map(([view, icon]) => (
          <a
            key={view}
            href={lastVisited.get(view) ?? linkTo(view, view === "objects" ? { resource: crd } : { name: crd })}
            aria-current={view === current && "page"}
          >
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
