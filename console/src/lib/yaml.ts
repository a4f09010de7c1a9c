/** Formats values as YAML, and finds the lines of their fields. */

import { isMap, isScalar, isSeq, LineCounter, parseDocument, stringify, type ParsedNode, type ScalarTag } from "yaml";
import type { Path } from "./json";

/** Characters that Go's YAML parser rejects, or takes for line breaks. */
const NEEDS_ESCAPE = /[\x7f-\x9f\u2028\u2029\ufffe\uffff]/g;
/** Go's notation for numbers, once underscores are removed. */
const GO_NUMBER = /^[-+]?(0[box][\da-f]+|(\d+(\.\d*)?|\.\d+)(e[-+]?\d+)?)$/i;
/** The start of a string whose indentation is ambiguous in a block scalar. */
const BLANK_START = /^[ \n]*(\t|$)/;

/** Double-quotes the strings that Kubernetes would misread in the style that the library chooses. */
const QUOTED_STRING: ScalarTag = {
  tag: "tag:yaml.org,2002:str",
  default: true,
  identify: (value) =>
    typeof value === "string" &&
    (value.search(NEEDS_ESCAPE) >= 0 || GO_NUMBER.test(value.replaceAll("_", "")) || BLANK_START.test(value)),
  resolve: (source) => source,
  stringify: ({ value }) =>
    JSON.stringify(value).replace(NEEDS_ESCAPE, (char) => `\\u${char.charCodeAt(0).toString(16).padStart(4, "0")}`),
};

/** Formats a value as YAML. Strings such as "no" are quoted, because Kubernetes reads YAML 1.1. */
export function toYaml(value: unknown): string {
  return stringify(value, {
    compat: "yaml-1.1",
    customTags: (tags) => [QUOTED_STRING, ...tags],
    lineWidth: 0,
    indentSeq: false,
    aliasDuplicateObjects: false,
  });
}

/** Returns the path of the innermost field or list item on each line of a YAML document. Index 0 is line 1. */
export function linePaths(source: string): Path[] {
  const lineCounter = new LineCounter();
  const paths: Path[] = source
    .trimEnd()
    .split("\n")
    .map(() => []);

  function visit(node: ParsedNode, path: Path, start = node.range[0]) {
    paths.fill(path, lineCounter.linePos(start).line - 1, lineCounter.linePos(node.range[1] - 1).line);
    if (isSeq(node)) {
      node.items.forEach((item, index) => visit(item, [...path, index]));
    } else if (isMap(node)) {
      for (const { key, value } of node.items) {
        if (isScalar(key) && value) visit(value, [...path, key.source], key.range[0]);
      }
    }
  }

  const root = parseDocument(source, { lineCounter, uniqueKeys: false }).contents;
  if (root) visit(root, []);
  return paths;
}
