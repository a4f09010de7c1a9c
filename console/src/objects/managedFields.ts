/** Looks up field managers: https://kubernetes.io/docs/reference/using-api/server-side-apply/#field-management */

import type { KubeObject, ManagedFieldsEntry } from "../api/kubernetes";
import { isObject, parseJson, toJson, type JsonObject, type Path } from "../lib/json";
import { versionOf } from "../lib/versions";

/** The part of a manager's field set that describes one value. */
interface FieldSet {
  manager: string;
  fields: JsonObject;
}

/** The members of a field set by canonical selector and, for a list, the names of its key fields. */
interface SetIndex {
  members: Map<string, unknown>;
  keyNames: Set<string>;
}

const setIndexes = new WeakMap<JsonObject, SetIndex>();

/** Returns the version in which an entry was written, or nothing if that is the version of the object. */
export function otherVersion(object: KubeObject, { apiVersion }: ManagedFieldsEntry): string | undefined {
  return apiVersion && apiVersion !== object.apiVersion ? versionOf(apiVersion) : undefined;
}

/** Returns the name of an entry's manager, with the version in which it wrote if that is not the object's. */
export function managerLabel(object: KubeObject, entry: ManagedFieldsEntry): string {
  const version = otherVersion(object, entry);
  return version ? `${entry.manager ?? ""} (${version})` : (entry.manager ?? "");
}

/** Returns the fields of a set that a value lacks, such as `spec.host`, without those inside them. */
export function absentFields(fields: JsonObject, value: unknown, prefix = ""): string[] {
  if (Array.isArray(value)) {
    const found = value.flatMap((item, position) => {
      const subset = findItem(fields, item, position);
      return isObject(subset) ? [absentFields(subset, item, `${prefix}[*]`)] : [];
    });
    const selectors = Object.keys(fields).filter((selector) => selector !== ".");
    return found.length < selectors.length ? [`${prefix}[*]`] : [...new Set(found.flat())];
  }
  return Object.entries(fields).flatMap(([selector, subset]) => {
    if (!selector.startsWith("f:") || !isObject(subset)) return [];
    const name = selector.slice(2);
    const path = prefix ? `${prefix}.${name}` : name;
    return isObject(value) && Object.hasOwn(value, name) ? absentFields(subset, value[name], path) : [path];
  });
}

/** Returns the `managerLabel` of each manager that owns the value at a path. */
export function managersAt(object: KubeObject, path: Path): string[] {
  let sets = (object.metadata.managedFields ?? []).map((entry) => ({
    manager: managerLabel(object, entry),
    fields: entry.fieldsV1 ?? {},
  }));
  let value: unknown = object;
  for (const step of path) {
    value = (value as JsonObject | undefined)?.[step];
    sets = sets.flatMap(({ manager, fields }) => {
      const subset = typeof step === "string" ? fields[`f:${step}`] : findItem(fields, value, step);
      return isObject(subset) ? { manager, fields: subset } : [];
    });
    // A leaf covers an atomic list or map with everything in it. If any manager owns a part, it is not atomic.
    if (sets.every(isLeaf)) break;
  }
  return [...new Set(sets.filter((set) => "." in set.fields || isLeaf(set)).map(({ manager }) => manager))];
}

function isLeaf({ fields }: FieldSet): boolean {
  return indexOf(fields).members.size === 0;
}

/** Returns the subset for a list item, which is selected by its key fields, its value or its position. */
function findItem(fields: JsonObject, item: unknown, position: number): unknown {
  const { members, keyNames } = indexOf(fields);
  const key = isObject(item) && Object.fromEntries(Object.entries(item).filter(([name]) => keyNames.has(name)));
  return members.get(keyNames.size ? `k:${canonical(key)}` : `v:${canonical(item)}`) ?? members.get(`i:${position}`);
}

/** Parses the selectors of a field set once, so that long lists do not take quadratic time. */
function indexOf(fields: JsonObject): SetIndex {
  if (setIndexes.has(fields)) return setIndexes.get(fields)!;
  const index: SetIndex = { members: new Map(), keyNames: new Set() };
  for (const [selector, subset] of Object.entries(fields)) {
    const prefix = selector.slice(0, 2);
    const value = prefix === "k:" || prefix === "v:" ? parseJson(selector.slice(2)) : undefined;
    index.members.set(value === undefined ? selector : prefix + canonical(value), subset);
    if (prefix === "k:" && isObject(value)) for (const name of Object.keys(value)) index.keyNames.add(name);
  }
  setIndexes.set(fields, index);
  return index;
}

/** Formats a scalar, or key fields in such a way that their order makes no difference. */
function canonical(value: unknown): string {
  return toJson(isObject(value) ? Object.entries(value).sort() : value);
}
