/** Formats values as YAML, and finds the lines of their fields. */

import { isMap, isScalar, isSeq, LineCounter, parseDocument, stringify, type ParsedNode } from "yaml";
import type { Path } from "./json";

/** Formats a value as YAML. Strings such as "no" are quoted, because Kubernetes reads YAML 1.1. */
export function toYaml(value: unknown): string {
  return stringify(value, { compat: "yaml-1.1", lineWidth: 0, indentSeq: false, aliasDuplicateObjects: false });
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
