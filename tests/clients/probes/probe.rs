//! Lists namespaces in the cluster that kube-rs finds.

use k8s_openapi::api::core::v1::Namespace;

#[tokio::main(flavor = "current_thread")]
async fn main() {
    let client = kube::Client::try_default().await.unwrap();
    kube::Api::<Namespace>::all(client).list(&Default::default()).await.unwrap();
}
