/** Formats objects for display. All YAML and diffs in the Objects view come from here, so Secrets stay hidden. */

import type { KubeObject } from "../api/kubernetes";
import { isObject } from "../lib/json";
import { toYaml } from "../lib/yaml";

export function isSecret({ apiVersion, kind }: KubeObject): boolean {
  return apiVersion === "v1" && kind === "Secret";
}

/**
 * Formats an object as YAML, without its managedFields.
 *
 * Unless `reveal` is set, the data of a Secret is hidden, and so are its annotations, into which kubectl and other
 * tools copy the data. Hidden values that differ from those in `previous` are marked, so that a diff shows them.
 */
export function displayYaml(object: KubeObject, reveal: boolean, previous?: KubeObject): string {
  const { apiVersion, kind, metadata, ...content } = object;
  const shown: KubeObject = { apiVersion, kind, metadata: { ...metadata, managedFields: undefined }, ...content };
  if (isSecret(object) && !reveal) {
    shown.data = hideValues(object.data, previous?.data);
    shown.metadata.annotations = hideValues(metadata.annotations, previous?.metadata.annotations);
  }
  return toYaml(shown);
}

function hideValues(values: unknown, previous: unknown): Record<string, string> | undefined {
  if (!isObject(values)) return undefined;
  const hasChanged = (key: string) =>
    isObject(previous) && Object.hasOwn(previous, key) && previous[key] !== values[key];
  return Object.fromEntries(
    Object.keys(values).map((key) => [key, hasChanged(key) ? "(hidden, changed)" : "(hidden)"]),
  );
}
