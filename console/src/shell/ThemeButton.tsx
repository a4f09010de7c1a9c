/** The color theme, which follows the system's until the user chooses one. */

import { Icon } from "../components/Icon";

const THEME_KEY = "crdkit.theme";

export function applySavedTheme() {
  document.documentElement.style.colorScheme = localStorage.getItem(THEME_KEY) ?? "";
}

function toggleTheme() {
  const system = matchMedia("(prefers-color-scheme: dark)").matches ? "dark" : "light";
  localStorage.setItem(THEME_KEY, (localStorage.getItem(THEME_KEY) ?? system) === "dark" ? "light" : "dark");
  applySavedTheme();
}

export function ThemeButton() {
  return (
    <button class="button quiet" aria-label="Switch theme" title="Switch between light and dark" onClick={toggleTheme}>
      <Icon name="theme" />
    </button>
  );
}
