def test_old_shirt_is_ordered(apiserver):
    apiserver.apply("shirt.yaml")
    assert apiserver.wait_for("ConfigMap", "blue-order")["data"] == {"color": "blue"}
