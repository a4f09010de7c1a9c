"""An admission webhook that allows everything, and a conversion webhook that changes only the apiVersion."""

import sys
from pathlib import Path

import orjson

from benchmarks.servers import helpers
from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apiserver.endpoints.asgi import Receive, Scope, Send


async def _review(_scope: Scope, receive: Receive, send: Send) -> None:
    review = orjson.loads(await helpers.read_body(receive))
    request = review.pop("request")
    response: JsonObject = {"allowed": True}
    if review["kind"] == "ConversionReview":
        objects = [obj | {"apiVersion": request["desiredAPIVersion"]} for obj in request["objects"]]
        response = {"result": {"status": "Success"}, "convertedObjects": objects}
    await helpers.send_json(send, 200, orjson.dumps(review | {"response": response | {"uid": request["uid"]}}))


if __name__ == "__main__":
    helpers.serve(_review, Path(sys.argv[1]))
