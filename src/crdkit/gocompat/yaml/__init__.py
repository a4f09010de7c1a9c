"""YAML as Kubernetes reads and writes it (sigs.k8s.io/yaml), which treats it as another syntax for JSON."""

from crdkit.gocompat.yaml.decoding import Document, decode, read
from crdkit.gocompat.yaml.encoding import encode
from crdkit.gocompat.yaml.scalars import YamlError

__all__ = ["Document", "YamlError", "decode", "encode", "read"]
