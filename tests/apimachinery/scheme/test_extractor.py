"""The script that reads types and feature gates from a Kubernetes source tree, on a small invented tree."""

import gzip
import json
import subprocess
import sys
from pathlib import Path

import pytest

pytestmark = pytest.mark.slow

SCRIPT = Path(__file__).parents[3] / "scripts/extract_kubernetes.py"
STAGING = "staging/src/k8s.io"
TREE = {
    f"{STAGING}/api/toys/v1beta1/register.go": 'const GroupName = "toys.k8s.io"\nadd(&Kite{})\n',
    f"{STAGING}/api/toys/v1beta1/types.go": """
import (
    metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// +genclient
// +k8s:prerelease-lifecycle-gen:introduced=1.36

// Kite flies.
type Kite struct {
    metav1.TypeMeta `json:",inline"`
    // +optional
    // +default=ref(SkyBlue)
    // +featureGate=Paint
    Color *Color `json:"color,omitempty" protobuf:"bytes,2,opt,name=color"`
    // +listType=set
    TailIDs []int32 `json:"tails" protobuf:"varint,3,rep,name=tails"`
}

// +enum
type Color string

const (
    SkyBlue Color = "sky blue"
    Red     Color = "Red"
)
""",
    f"{STAGING}/apimachinery/pkg/apis/meta/v1/doc.go": "",
    f"{STAGING}/apimachinery/pkg/types/doc.go": "",
    f"{STAGING}/apiextensions-apiserver/pkg/apis/apiextensions/v1/doc.go": "",
    f"{STAGING}/kube-aggregator/pkg/apis/apiregistration/v1/doc.go": "",
    f"{STAGING}/client-go/features/known_features.go": "",
    f"{STAGING}/component-base/logs/api/v1/kube_features.go": "",
    "staging/src/k8s.io/api/toys/v1beta1/zz_generated.prerelease-lifecycle.go": """
func (in *Kite) APILifecycleRemoved() (major, minor int) {
""",
    "api/discovery/aggregated_v2.json": """
{"items": [{"metadata": {"name": "toys.k8s.io"}, "versions": [{"version": "v1", "resources": [{"resource": "kites"}]}]}]}
""",
    "cmd/kube-apiserver/main.go": 'import "k8s.io/kubernetes/pkg/toys"',
    "pkg/toys/toys.go": """
import (
    gates "k8s.io/kubernetes/pkg/features"
)
// gates.Wind is not read here.
var painted = Enabled(gates.Paint)
""",
    "pkg/kubelet/kubelet.go": 'import "k8s.io/kubernetes/pkg/features"\nvar windy = Enabled(features.Wind)',
    "pkg/features/kube_features.go": """
    Paint: {
        {Version: version.MustParse("1.36"), Default: true, PreRelease: featuregate.Beta},
        {Version: version.MustParse("1.38"), Default: true, PreRelease: featuregate.GA},
    },
    other.Wind: {
        {Version: version.MustParse("1.37"), Default: false, PreRelease: featuregate.Deprecated, LockToDefault: true},
    },
    Paint: {other.Wind},
""",
}


def test_types_and_gates_become_table_rows(tmp_path):
    for name, source in TREE.items():
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text(source.replace("\n        ", "\n\t\t").replace("\n    ", "\n\t"))
    subprocess.run([sys.executable, SCRIPT, tmp_path, "1.37", "--output", tmp_path], check=True)
    assert json.loads(gzip.decompress((tmp_path / "1.37.json.gz").read_bytes())) == {
        "types": {
            "toys.v1beta1.Color": ["Color string enum=Red,sky%20blue"],
            "toys.v1beta1.Kite": [
                "Kite struct apiVersion=toys.k8s.io/v1beta1 scope=Namespaced deprecated=1.39 removed=1.42",
                "  TypeMeta meta.v1.TypeMeta 0 inline",
                r'  color *Color? 2 default="sky\u0020blue" gates=Paint',
                "  tails []int32 3 required listType=set go=TailIDs",
            ],
        },
        "gates": ["Paint Beta on requires=Wind", "Wind Deprecated locked inert"],
        "resources": ["toys.k8s.io/v1/kites"],
    }
