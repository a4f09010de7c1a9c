//! Starts an API server for a single test.

use std::io::{BufRead, BufReader};
use std::process::{Child, Command, Stdio};

use kube::Client;
use kube::config::Kubeconfig;

/// A crdkit server with the CRD, which stops when this value is dropped.
pub struct Server {
    process: Child,
    pub client: Client,
}

impl Server {
    /// Starts a server with the given options of `crdkit run`, and waits until it is ready.
    pub fn start(options: &[&str]) -> Self {
        // The server runs until `cat` reaches the end of its input, which also happens if the tests are killed.
        let mut process = Command::new("crdkit")
            .arg("run")
            .args(options)
            .args(["crd.yaml", "--", "sh", "-c", "printenv KUBECONFIG && cat"])
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
            .expect("crdkit should be on PATH");
        let mut lines = BufReader::new(process.stdout.take().unwrap()).lines();
        let path = lines.next().expect("crdkit should start").unwrap();
        let client = Kubeconfig::read_from(path).unwrap().try_into().unwrap();
        Self { process, client }
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        drop(self.process.stdin.take());
        self.process.wait().unwrap();
    }
}
