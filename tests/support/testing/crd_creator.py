"""A shell script that acts as an operator which creates its CRDs, the second only in reaction to a Shop."""

import json

from tests.support.checkers.hooks import CRD
from tests.support.checkers.repository import obj

SHOP = obj("Shop", "a", "shop.example.com/v1")
MONITOR = obj("ServiceMonitor", "a", "monitoring.coreos.com/v1")
_CART_CRD = json.dumps(CRD)
_SHOP_CRD = _CART_CRD.replace("Cart", "Shop").replace("carts", "shops")
SCRIPT = f"""
echo '{_SHOP_CRD}' | kubectl create --validate=false -f -
kubectl get shops -A --watch -oname | while read name; do
  sleep 1
  echo '{_CART_CRD}' | kubectl create --validate=false -f -
done
"""
