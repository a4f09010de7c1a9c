"""TokenReviews."""


async def test_a_token_is_required(objects):
    response = await objects.request("create", "TokenReview", "", {"spec": {}})
    assert (response.code, response.message) == (400, "token is required for TokenReview in authentication")


async def test_an_unknown_token_is_not_authenticated(objects):
    review = await objects.create("TokenReview", spec={"token": "unknown"})
    assert review["status"] == {"user": {}, "error": "invalid bearer token"}
