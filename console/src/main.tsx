/** The entry point of the console. */

import { render } from "preact";
import { escapeAllText } from "./lib/escaping";
import { App } from "./shell/App";
import { applySavedTheme } from "./shell/ThemeButton";

applySavedTheme();
escapeAllText();
render(<App />, document.getElementById("app")!);
