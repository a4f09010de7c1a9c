/** Turns an OpenAPI schema into a tree of fields. */

import type { Crd, Schema } from "../api/crds";
import { formatValue, matches } from "../lib/format";
import { isObject, toJson } from "../lib/json";

/** A schema node and its path in the CRD, in the notation of the server's errors. */
export interface SchemaNode {
  schema: Schema;
  crdPath: string;
}

/** A field of a custom resource. As in `kubectl explain`, the children of a list or map are its elements' fields. */
export interface Field extends SchemaNode {
  name: string;
  /** Such as ".spec.users[*].name". Empty for the root. */
  path: string;
  required: boolean;
  /** The schema of the list items or map values, then that of their elements, and so on. */
  elements: SchemaNode[];
  ancestors: Field[];
  children: Field[];
}

/** The keywords that are not listed as constraints, because the tree or the details show them in another way. */
const SHOWN_ELSEWHERE = new Set([
  "type",
  "description",
  "properties",
  "items",
  "additionalProperties",
  "x-kubernetes-validations",
]);

/** Returns all fields of a version in depth-first order, starting with the root. */
export function listFields(crd: Crd, versionIndex: number): Field[] {
  const fields: Field[] = [];

  function add(node: SchemaNode, name: string, path: string, required: boolean, ancestors: Field[]): Field {
    const field: Field = { ...node, name, path, required, ancestors, elements: elementNodes(node), children: [] };
    fields.push(field);
    const { schema, crdPath } = field.elements.at(-1) ?? node;
    const prefix = path + "[*]".repeat(field.elements.length);
    for (const [key, child] of Object.entries(schema.properties ?? {})) {
      const childNode = { schema: child, crdPath: `${crdPath}.properties[${key}]` };
      const step = /^[\w-]+$/.test(key) ? `.${key}` : `[${toJson(key)}]`;
      field.children.push(add(childNode, key, prefix + step, !!schema.required?.includes(key), [...ancestors, field]));
    }
    return field;
  }

  const schema = crd.spec.versions[versionIndex]?.schema?.openAPIV3Schema ?? {};
  add({ schema, crdPath: `spec.versions[${versionIndex}].schema.openAPIV3Schema` }, crd.spec.names.kind, "", false, []);
  return fields;
}

function elementNodes({ schema, crdPath }: SchemaNode): SchemaNode[] {
  const keyword = schema.items ? "items" : "additionalProperties";
  const element = schema[keyword];
  if (!isObject(element)) return [];
  const node = { schema: element, crdPath: `${crdPath}.${keyword}` };
  return [node, ...elementNodes(node)];
}

/** Returns the type of a schema in Go's notation, such as "[]string" or "map[string]object". */
export function typeName(schema: Schema): string {
  if (schema.items) return `[]${typeName(schema.items)}`;
  if (isObject(schema.additionalProperties)) return `map[string]${typeName(schema.additionalProperties)}`;
  return schema.type ?? (schema["x-kubernetes-int-or-string"] ? "int-or-string" : "any");
}

/** Returns the default and the constraints of a schema, as pairs of a keyword and a formatted value. */
export function constraints(schema: Schema): [string, string][] {
  const format = (value: unknown) => formatValue(value) || '""';
  return Object.entries(schema)
    .filter(([keyword]) => !SHOWN_ELSEWHERE.has(keyword))
    .map(([keyword, value]) => [
      keyword.replace("x-kubernetes-", ""),
      Array.isArray(value) && keyword !== "default" ? value.map(format).join(", ") : format(value),
    ]);
}

/** Returns the CEL rules of a field and of its elements. */
export function rulesOf(field: Field): string[] {
  return [field, ...field.elements]
    .flatMap(({ schema }) => schema["x-kubernetes-validations"] ?? [])
    .map(({ rule }) => rule);
}

/** Returns the description, enum values, rules and messages of a schema node, including those under `anyOf` etc. */
function searchText(schema: Schema): string {
  const rules = schema["x-kubernetes-validations"] ?? [];
  return [
    schema.description,
    ...(schema.enum ?? []).map(formatValue),
    ...rules.flatMap(({ rule, message, messageExpression }) => [rule, message, messageExpression]),
    ...[schema.allOf, schema.anyOf, schema.oneOf].flatMap((branches = []) => branches.map(searchText)),
  ].join(" ");
}

const withoutIndexes = (path: string) => path.replace(/\[(\*|\d*)\]/g, "");

/** Finds fields by their name, and by their own text or that of their elements. A query with a dot also matches paths. */
export function searchFields(fields: Field[], query: string): Field[] {
  return fields.filter((field) => {
    const content = [field.name, ...[field, ...field.elements].map(({ schema }) => searchText(schema))].join(" ");
    return (
      matches(content, query) || (query.includes(".") && matches(withoutIndexes(field.path), withoutIndexes(query)))
    );
  });
}

/** Returns the field that a query names, or else one whose name contains it, or else the first that was `found`. */
export function bestMatch(found: Field[], query: string): Field {
  const name = query.trim().toLowerCase();
  const pathEnd = withoutIndexes(name).replace(/^\.?/, ".");
  const isNamed = (field: Field) =>
    field.name.toLowerCase() === name || withoutIndexes(field.path).toLowerCase().endsWith(pathEnd);
  const [named] = found.filter(isNamed).sort((a, b) => a.ancestors.length - b.ancestors.length);
  return named ?? found.find((field) => matches(field.name, query)) ?? found[0]!;
}
