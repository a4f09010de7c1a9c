/** What a browser without a session shows. */

import { useState } from "preact/hooks";
import { signIn } from "../api/session";
import { EmptyState } from "../components/states";

/** Says how to open a trace again, since no token can sign in to it. */
export function LinkNeeded() {
  return (
    <main>
      <EmptyState icon="lock" title="This trace needs its sign-in link">
        Open the link that <code>crdkit ui</code> printed. It works only once, so if it has been used or has expired,
        run the command again.
      </EmptyState>
    </main>
  );
}

/** Asks for a bearer token. */
export function SignIn({ onSuccess }: { onSuccess: () => void }) {
  const [token, setToken] = useState("");
  const [error, setError] = useState("");

  function submit(event: Event) {
    event.preventDefault();
    signIn(token.trim()).then(
      (accepted) => (accepted ? onSuccess() : setError("The server does not accept this token.")),
      (error: Error) => setError(error.message),
    );
  }

  return (
    <main>
      <form class="card sign-in" onSubmit={submit}>
        <h1 class="brand">
          <img src="/icon.svg" alt="" />
          Sign in to crdkit
        </h1>
        <p class="muted">
          A sign-in link works only once. Paste the contents of <code>admin.token</code>, whose path crdkit printed when
          it started, or the output of <code>kubectl create token</code> to see what a ServiceAccount sees.
        </p>
        <label for="token">Bearer token</label>
        <input
          id="token"
          type="password"
          autocomplete="off"
          autofocus
          required
          value={token}
          onInput={(event) => setToken(event.currentTarget.value)}
        />
        {error && (
          <p class="error-text" role="alert">
            {error}
          </p>
        )}
        <button class="button primary">Sign in</button>
      </form>
    </main>
  );
}
