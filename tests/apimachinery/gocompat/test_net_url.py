import pytest

from crdkit.apimachinery.gocompat import net_url


@pytest.mark.parametrize(
    ("text", "written"),
    [
        ("https://user:pw@example.com:80/a%2Fb?x=1#f", "https://user:pw@example.com:80/a%2Fb?x=1#f"),
        ("HTTP://Example.COM/Path", "http://Example.COM/Path"),
        ("http://h/a b", "http://h/a%20b"),
        ("http://é.com/é", "http://%C3%A9.com/%C3%A9"),
        ("http://h?", "http://h?"),
        ("http://", "http:"),
        ("file:/etc", "file:/etc"),
        ("file:///etc", "file:///etc"),
        ("mailto:a@b.c?subject=x", "mailto:a@b.c?subject=x"),
        ("./a:b", "./a:b"),
        ("*", "*"),
        ("//h/p", "//h/p"),
        ("http://a%40b:c%3Ad@h/", "http://a%40b:c%3Ad@h/"),
        ("http://[fe80::1%25en0]:80/", "http://[fe80::1%25en0]:80/"),
        ("http://h/p#a b", "http://h/p#a%20b"),
    ],
)
def test_formatting(text: str, written: str) -> None:
    assert str(net_url.parse(text)) == written


@pytest.mark.parametrize(
    ("text", "reason"),
    [
        ("", "empty url"),
        ("relative", "invalid URI for request"),
        ("://x", "missing protocol scheme"),
        ("http://a\x01", "net/url: invalid control character in URL"),
        ("http://h/%zz", 'invalid URL escape "%zz"'),
        ("http://h%41/", 'invalid URL escape "%41"'),
        ("http://a b/", 'invalid character " " in host name'),
        ("http://h:80:90/", 'invalid port ":80:90" after host'),
        ("http://h:x/", 'invalid port ":x" after host'),
        ("http://[::1/", "missing ']' in host"),
        ("http://[::1]x/", 'invalid port "x" after host'),
        ("http://[1.2.3.4]/", "invalid IP-literal"),
        ("http://[x]/", 'invalid host: ParseAddr("x"): unable to parse IP'),
        ("http://a[b@h/", "net/url: invalid userinfo"),
    ],
)
def test_invalid_request_uris(text: str, reason: str) -> None:
    with pytest.raises(net_url.UrlError) as raised:
        net_url.parse_request_uri(text)
    quoted = text.replace("\x01", "\\x01")
    assert str(raised.value) == f'parse "{quoted}": {reason}'


def test_request_uri_has_no_fragment() -> None:
    assert net_url.parse("http://h/a#b").fragment == "b"
    assert net_url.parse_request_uri("http://h/a#b").path == "/a#b"


def test_host_may_contain_colons_before_go_1_26() -> None:
    url = net_url.parse("http://h:80:90/", net_url.LENIENT)
    assert (url.hostname, url.port) == ("h:80", "90")
    assert net_url.parse("postgres://h:80,i:90/").port == "90"


def test_hostname_and_port() -> None:
    url = net_url.parse("http://[::1]:8080/")
    assert (url.host, url.hostname, url.port) == ("[::1]:8080", "::1", "8080")


def test_query_values() -> None:
    url = net_url.parse("/?a=1&b=x+y%21&a=2&c&;d=1&%zz=1&&e=%ff")
    assert url.query_values() == {"a": ["1", "2"], "b": ["x y!"], "c": [""], "e": ["\ufffd"]}


def test_query_with_too_many_parameters_is_ignored() -> None:
    assert net_url.parse("/?" + "a&" * 10_000).query_values() == {}
