"""The behaviour of Go libraries that API clients can observe: parsing, formatting and error messages."""
