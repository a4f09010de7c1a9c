"""The parts that stand in for machines, and that tests control: the kubelet and the provisioners."""
