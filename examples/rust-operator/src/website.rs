//! Declares Website, the custom resource that crd.yaml defines.

use kube::CustomResource;
use serde::{Deserialize, Serialize};

#[derive(Clone, CustomResource, Debug, Deserialize, Serialize)]
#[kube(group = "web.example.com", version = "v1", kind = "Website", namespaced)]
#[kube(status = "WebsiteStatus", schema = "disabled")]
pub struct WebsiteSpec {
    pub image: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub replicas: Option<i32>,
}

#[derive(Clone, Debug, Default, Deserialize, Serialize)]
#[serde(default, rename_all = "camelCase")]
pub struct WebsiteStatus {
    pub ready_replicas: i32,
    #[serde(rename = "clusterIP")]
    pub cluster_ip: Option<String>,
}
