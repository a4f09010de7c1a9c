/** The names of API versions. */

const STAGES = ["alpha", "beta", ""];

/** Returns `v1` for `example.com/v1`. */
export function versionOf(apiVersion: string): string {
  return apiVersion.slice(apiVersion.lastIndexOf("/") + 1);
}

/** Sorts versions in the order in which they are released: v1alpha1, v1beta1, v1, v2alpha1. Other names come first. */
export function oldestFirst(versions: string[]): string[] {
  function rank(version: string): [number, number, number] {
    const [, major = -1, stage = "", minor = 0] = version.match(/^v(\d+)(?:(alpha|beta)(\d+))?$/) ?? [];
    return [Number(major), STAGES.indexOf(stage), Number(minor)];
  }

  return versions.toSorted((first, second) => {
    const [a, b] = [rank(first), rank(second)];
    return a[0] - b[0] || a[1] - b[1] || a[2] - b[2];
  });
}
