/** A list of API versions that marks the storage version and those that are deprecated or not served. */

import type { CrdVersion } from "../api/crds";
import { Select } from "./controls";

interface Props {
  label: string;
  value: string;
  options: string[];
  /** The versions of the CRD. Empty for a built-in kind, or if the user may not read the CRD. */
  versions: CrdVersion[];
  onChange: (version: string) => void;
}

export function VersionSelect({ versions, ...select }: Props) {
  function labelOf(name: string): string {
    const version = versions.find((version) => version.name === name);
    if (!version || versions.length === 1) return name;
    const marks = [version.storage && "storage", version.deprecated && "deprecated", !version.served && "not served"];
    return marks.some(Boolean) ? `${name} (${marks.filter(Boolean).join(", ")})` : name;
  }

  return <Select {...select} labelOf={labelOf} />;
}
