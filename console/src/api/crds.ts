/** Reads CustomResourceDefinitions. */

import type { JsonObject } from "../lib/json";
import { request } from "./http";
import type { KubeObject } from "./kubernetes";

export const CRDS_PATH = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions";

/** A node of an OpenAPI schema. Only the keywords that the console interprets are declared. */
export interface Schema extends JsonObject {
  type?: string;
  description?: string;
  required?: string[];
  enum?: unknown[];
  properties?: Record<string, Schema>;
  items?: Schema;
  allOf?: Schema[];
  anyOf?: Schema[];
  oneOf?: Schema[];
  additionalProperties?: Schema | boolean;
  "x-kubernetes-validations"?: ({ rule: string } & JsonObject)[];
}

export interface CrdVersion {
  name: string;
  served: boolean;
  storage: boolean;
  deprecated?: boolean;
  schema?: { openAPIV3Schema: Schema };
  subresources?: JsonObject;
}

export interface Crd extends KubeObject {
  spec: { scope: string; names: { kind: string }; versions: CrdVersion[] };
  status: { conditions: { type: string; status: string; message?: string }[] | null; storedVersions?: string[] };
}

export function getCrd(name: string): Promise<Crd> {
  return request(`${CRDS_PATH}/${encodeURIComponent(name)}`);
}

/** Returns a stored CRD as a manifest, without what the server and kubectl added. */
export function toManifest({ apiVersion, kind, metadata, spec }: Crd): JsonObject {
  const { "kubectl.kubernetes.io/last-applied-configuration": _, ...others } = metadata.annotations ?? {};
  const annotations = Object.keys(others).length ? others : undefined;
  return { apiVersion, kind, metadata: { name: metadata.name, labels: metadata.labels, annotations }, spec };
}
