//! Keeps the Deployment, the Service and the status of each Website up to date.

use std::sync::Arc;
use std::time::Duration;

use futures_util::StreamExt;
use k8s_openapi::api::apps::v1::Deployment;
use k8s_openapi::api::core::v1::Service;
use kube::api::{Patch, PatchParams};
use kube::runtime::controller::{Action, Controller};
use kube::runtime::watcher;
use kube::{Api, Client, Resource, ResourceExt};
use serde_json::{Value, json};

use crate::website::{Website, WebsiteStatus};

/// The kinds that the operator works with, in one namespace.
pub struct Apis {
    pub websites: Api<Website>,
    pub deployments: Api<Deployment>,
    pub services: Api<Service>,
}

impl Apis {
    pub fn new(client: Client) -> Self {
        Self {
            websites: Api::default_namespaced(client.clone()),
            deployments: Api::default_namespaced(client.clone()),
            services: Api::default_namespaced(client),
        }
    }
}

/// Reconciles the Websites in the client's default namespace until the future is dropped.
pub async fn run(client: Client) {
    let apis = Apis::new(client);
    Controller::new(apis.websites.clone(), watcher::Config::default())
        .owns(apis.deployments.clone(), watcher::Config::default())
        .owns(apis.services.clone(), watcher::Config::default())
        .run(reconcile, retry, Arc::new(apis))
        .for_each(async |result| {
            if let Err(error) = result {
                eprintln!("cannot reconcile: {error:?}");
            }
        })
        .await;
}

/// Applies a Website's Deployment and Service, and copies their state to its status.
async fn reconcile(site: Arc<Website>, apis: Arc<Apis>) -> kube::Result<Action> {
    if site.metadata.deletion_timestamp.is_some() {
        return Ok(Action::await_change());
    }
    let name = site.name_any();
    let params = PatchParams::apply("website-operator").force();
    let deployment = apis.deployments.patch(&name, &params, &deployment_for(&site)).await?;
    let service = apis.services.patch(&name, &params, &service_for(&site)).await?;

    let status = WebsiteStatus {
        ready_replicas: deployment.status.and_then(|status| status.ready_replicas).unwrap_or(0),
        cluster_ip: service.spec.and_then(|spec| spec.cluster_ip),
    };
    let patch = Patch::Merge(json!({"status": status}));
    apis.websites.patch_status(&name, &PatchParams::default(), &patch).await?;
    Ok(Action::await_change())
}

fn retry(_site: Arc<Website>, _error: &kube::Error, _apis: Arc<Apis>) -> Action {
    Action::requeue(Duration::from_secs(1))
}

fn deployment_for(site: &Website) -> Patch<Value> {
    Patch::Apply(json!({
        "apiVersion": "apps/v1",
        "kind": "Deployment",
        "metadata": owned_by(site),
        "spec": {
            "replicas": site.spec.replicas,
            "selector": {"matchLabels": pod_labels(site)},
            "template": {
                "metadata": {"labels": pod_labels(site)},
                "spec": {"containers": [{"name": "web", "image": site.spec.image}]},
            },
        },
    }))
}

fn service_for(site: &Website) -> Patch<Value> {
    Patch::Apply(json!({
        "apiVersion": "v1",
        "kind": "Service",
        "metadata": owned_by(site),
        "spec": {"selector": pod_labels(site), "ports": [{"port": 80}]},
    }))
}

fn pod_labels(site: &Website) -> Value {
    json!({"web.example.com/website": site.name_any()})
}

fn owned_by(site: &Website) -> Value {
    json!({"name": site.name_any(), "ownerReferences": [site.controller_owner_ref(&())]})
}
