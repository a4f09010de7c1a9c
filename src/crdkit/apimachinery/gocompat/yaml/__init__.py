"""YAML as Kubernetes reads and writes it (sigs.k8s.io/yaml), which treats it as another syntax for JSON."""

from crdkit.apimachinery.gocompat.yaml.decoding import Document, decode, read
from crdkit.apimachinery.gocompat.yaml.encoding import encode
from crdkit.apimachinery.gocompat.yaml.scalars import YamlError
from crdkit.apimachinery.gocompat.yaml.text import to_utf8

__all__ = ["Document", "YamlError", "decode", "encode", "read", "to_utf8"]
