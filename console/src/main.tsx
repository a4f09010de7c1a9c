/** The entry point of the console. */

import { render } from "preact";
import { App } from "./shell/App";
import { applySavedTheme } from "./shell/ThemeButton";

applySavedTheme();
render(<App />, document.getElementById("app")!);
