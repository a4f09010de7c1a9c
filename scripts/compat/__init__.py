"""Records the responses of a real kube-apiserver, and replays them against crdkit."""
