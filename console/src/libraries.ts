/** A second entry point, never loaded. The build moves the modules that it shares with the app into vendor.js. */

export { history } from "@codemirror/commands";
export { yaml } from "@codemirror/lang-yaml";
export { lintGutter } from "@codemirror/lint";
export { searchKeymap } from "@codemirror/search";
export { structuredPatch } from "diff";
export { useState } from "preact/hooks";
export { jsx } from "preact/jsx-runtime";
export { parseDocument } from "yaml";
