/** JSON that keeps 64-bit integers exact, by representing the large ones as bigint. */

export type JsonObject = Record<string, unknown>;

/** The field names and list indexes that lead to a value. */
export type Path = (string | number)[];

export function isObject(value: unknown): value is JsonObject {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

/** Parses JSON. The caller vouches for the type. */
export function parseJson<T>(source: string): T {
  // A reviver makes parsing several times slower, and few documents need one.
  return JSON.parse(source, /\d{16}/.test(source) ? reviveInteger : undefined);
}

function reviveInteger(_key: string, value: unknown, context?: { source: string }): unknown {
  const isRounded = typeof value === "number" && !Number.isSafeInteger(value);
  return isRounded && context && /^-?\d+$/.test(context.source) ? BigInt(context.source) : value;
}

/** Formats a value as compact JSON. */
export function toJson(value: unknown): string {
  const { rawJSON } = JSON as unknown as { rawJSON: (source: string) => unknown };
  return JSON.stringify(value, (_key, item) => (typeof item === "bigint" ? rawJSON(String(item)) : item));
}
