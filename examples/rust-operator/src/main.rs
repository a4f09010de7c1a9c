//! Runs a Deployment and a Service for each Website in the namespace of the current kubeconfig context.

mod reconciler;
#[cfg(test)]
mod tests;
mod website;

#[tokio::main(flavor = "current_thread")]
async fn main() -> kube::Result<()> {
    let client = kube::Client::try_default().await?;
    reconciler::run(client).await;
    Ok(())
}
