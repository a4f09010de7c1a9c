/** Looks up field managers: https://kubernetes.io/docs/reference/using-api/server-side-apply/#field-management */

import type { KubeObject } from "../api/kubernetes";
import { isObject, parseJson, toJson, type JsonObject, type Path } from "../lib/json";

/** Returns the names of the managers that own the value at a path. */
export function managersAt(object: KubeObject, path: Path): string[] {
  const entries = object.metadata.managedFields?.filter(({ fieldsV1 }) => fieldsV1 && owns(fieldsV1, object, path));
  return [...new Set(entries?.map(({ manager }) => manager ?? ""))];
}

/** Returns whether a field set, which describes `value`, includes a path. */
function owns(fields: JsonObject, value: unknown, [step, ...rest]: Path): boolean {
  if (step === undefined) return "." in fields;
  const child = (value as JsonObject | undefined)?.[step];
  const key = typeof step === "string" ? `f:${step}` : Object.keys(fields).find((key) => selectsItem(key, child, step));
  const subset = key && fields[key];
  // A leaf of the set stands for a scalar, or for an atomic list or map with everything in it.
  return isObject(subset) && (Object.keys(subset).length === 0 || owns(subset, child, rest));
}

/** Returns whether a key of a field set selects a list item: by its key fields, its value or its index. */
function selectsItem(key: string, item: unknown, index: number): boolean {
  const selector = key.slice(2);
  if (key.startsWith("k:"))
    return (
      isObject(item) && Object.entries(parseJson<JsonObject>(selector)).every(([name, value]) => item[name] === value)
    );
  if (key.startsWith("v:")) return toJson(parseJson(selector)) === toJson(item);
  return key === `i:${index}`;
}
