/** Formats objects for display. All YAML and diffs in the Objects view come from here, so Secrets stay hidden. */

import type { KubeObject } from "../api/kubernetes";
import { isObject, type JsonObject, type Path } from "../lib/json";
import { toYaml } from "../lib/yaml";

export function isSecret({ apiVersion, kind }: KubeObject): boolean {
  return apiVersion === "v1" && kind === "Secret";
}

/**
 * Formats an object as YAML, without its managedFields.
 *
 * Unless `reveal` is set, the data of a Secret is hidden, and so are its annotations, into which kubectl and other
 * tools copy the data. Hidden values that differ from those in `previous` are marked, so that a diff shows them.
 * Revealed values that are text are decoded, and shown as `stringData`.
 */
export function displayYaml(object: KubeObject, reveal: boolean, previous?: KubeObject): string {
  const { apiVersion, kind, metadata, ...content } = object;
  const shown: KubeObject = { apiVersion, kind, metadata: { ...metadata, managedFields: undefined }, ...content };
  if (isSecret(object) && !reveal) {
    shown.data = hideValues(object.data, previous?.data);
    shown.metadata.annotations = hideValues(metadata.annotations, previous?.metadata.annotations);
  } else if (isSecret(object) && isObject(object.data)) {
    Object.assign(shown, decodeValues(object.data));
  }
  return toYaml(shown);
}

/** Returns the path at which an object has a field of its `displayYaml`. */
export function storedPath(object: KubeObject, path: Path): Path {
  return isSecret(object) && path[0] === "stringData" ? path.with(0, "data") : path;
}

function decodeValues(values: JsonObject): JsonObject {
  const entries = Object.entries(values).map(([key, value]) => ({ key, value, text: decodeText(value) }));
  const { data, stringData } = Object.groupBy(entries, ({ text }) => (text === undefined ? "data" : "stringData"));
  return {
    data: data && Object.fromEntries(data.map(({ key, value }) => [key, value])),
    stringData: stringData && Object.fromEntries(stringData.map(({ key, text }) => [key, text])),
  };
}

/** Decodes base64. Returns nothing for bytes that are not UTF-8, and for the placeholder that a trace has instead. */
function decodeText(value: unknown): string | undefined {
  try {
    const bytes = Uint8Array.from(atob(String(value ?? "")), (character) => character.charCodeAt(0));
    return new TextDecoder("utf-8", { fatal: true, ignoreBOM: true }).decode(bytes);
  } catch {
    return undefined;
  }
}

function hideValues(values: unknown, previous: unknown): Record<string, string> | undefined {
  if (!isObject(values)) return undefined;
  const hasChanged = (key: string) =>
    isObject(previous) && Object.hasOwn(previous, key) && previous[key] !== values[key];
  return Object.fromEntries(
    Object.keys(values).map((key) => [key, hasChanged(key) ? "(hidden, changed)" : "(hidden)"]),
  );
}
