//! Tests the operator against crdkit.

mod server;

use std::fmt::Debug;
use std::time::Duration;

use k8s_openapi::api::apps::v1::Deployment;
use k8s_openapi::api::core::v1::{Namespace, Service};
use kube::api::{DeleteParams, Patch, PatchParams, PostParams};
use kube::config::Kubeconfig;
use kube::runtime::wait::{Condition, await_condition, conditions};
use kube::{Api, Client, Config, Resource, ResourceExt};
use serde::de::DeserializeOwned;
use serde_json::json;

use crate::reconciler::{self, Apis};
use crate::website::{Website, WebsiteSpec};
use server::Server;

const NAME: &str = "blog";
const TIMEOUT: Duration = Duration::from_secs(120);

/// Returns a client for a new namespace on the server that the runner in .cargo/config.toml has started.
async fn shared_server() -> Client {
    // Cargo ignores the runner if it is started outside this directory. The tests must not use a real cluster then.
    // Unlike KUBECONFIG, this variable is set only by crdkit.
    let path = std::env::var_os("CRDKIT_KUBECONFIG");
    let path = path.expect("cargo test should run in the directory that has .cargo/config.toml");
    let mut config = Config::try_from(Kubeconfig::read_from(path).unwrap()).unwrap();

    let namespaces = Api::all(Client::try_from(config.clone()).unwrap());
    let mut namespace = Namespace::default();
    namespace.metadata.generate_name = Some("test-".into());
    let namespace = namespaces.create(&PostParams::default(), &namespace).await.unwrap();
    config.default_namespace = namespace.name_any();
    Client::try_from(config).unwrap()
}

/// Runs the operator until the test ends.
fn start_operator(client: Client) -> Apis {
    tokio::spawn(reconciler::run(client.clone()));
    Apis::new(client)
}

async fn create_website(apis: &Apis, image: &str) -> kube::Result<Website> {
    let spec = WebsiteSpec { image: image.into(), replicas: None };
    apis.websites.create(&PostParams::default(), &Website::new(NAME, spec)).await
}

/// Creates a Website and waits for its Deployment and Service.
async fn deploy(apis: &Apis) -> (Deployment, Service) {
    create_website(apis, "nginx:1.29").await.unwrap();
    let deployment = wait_for(&apis.deployments, conditions::is_created()).await.unwrap();
    let service = wait_for(&apis.services, conditions::is_created()).await.unwrap();
    (deployment, service)
}

/// Watches the object called `NAME` until it meets the condition, and returns it if it exists.
async fn wait_for<K>(api: &Api<K>, condition: impl Condition<K>) -> Option<K>
where
    K: Resource + Clone + Debug + DeserializeOwned + Send + 'static,
{
    let result = tokio::time::timeout(TIMEOUT, await_condition(api.clone(), NAME, condition)).await;
    result.expect("the object should meet the condition in time").unwrap()
}

#[tokio::test]
async fn creates_deployment_and_service() {
    let apis = start_operator(shared_server().await);

    let (deployment, service) = deploy(&apis).await;

    let spec = deployment.spec;
    assert_eq!(spec.replicas, Some(2), "the default in the CRD");
    assert_eq!(service.spec.unwrap().selector, spec.template.metadata.unwrap().labels);
}

#[tokio::test]
async fn reverts_manual_changes() {
    let apis = start_operator(shared_server().await);
    deploy(&apis).await;

    let patch = Patch::Merge(json!({"spec": {"replicas": 9}}));
    apis.deployments.patch(NAME, &PatchParams::default(), &patch).await.unwrap();

    let replicas = |deployment: Option<&Deployment>| deployment?.spec.replicas;
    wait_for(&apis.deployments, |deployment: Option<&Deployment>| replicas(deployment) == Some(2)).await;
}

#[tokio::test]
async fn rejects_latest_tag() {
    let apis = Apis::new(shared_server().await);

    let error = create_website(&apis, "nginx:latest").await.unwrap_err();

    assert!(error.to_string().contains("must not use the latest tag"), "{error}");
}

#[tokio::test]
async fn deletion_removes_deployment_and_service() {
    let apis = start_operator(shared_server().await);
    let (deployment, service) = deploy(&apis).await;

    apis.websites.delete(NAME, &DeleteParams::default()).await.unwrap();

    wait_for(&apis.deployments, conditions::is_deleted(&deployment.uid().unwrap())).await;
    wait_for(&apis.services, conditions::is_deleted(&service.uid().unwrap())).await;
}

#[tokio::test]
async fn reports_status() {
    // Pods become ready only in a simulated cluster, so this test has a server of its own.
    let server = Server::start(&["--simulate"]);
    let apis = start_operator(server.client.clone());

    let (_, service) = deploy(&apis).await;

    let ready_replicas = |site: Option<&Website>| Some(site?.status.as_ref()?.ready_replicas);
    let site = wait_for(&apis.websites, |site: Option<&Website>| ready_replicas(site) == Some(2)).await.unwrap();
    assert_eq!(site.status.unwrap().cluster_ip, service.spec.unwrap().cluster_ip);
}
