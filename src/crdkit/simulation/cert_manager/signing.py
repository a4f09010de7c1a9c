"""Generates the key and the certificate that a Certificate asks for. This is slow, so import and run it in a thread."""

from base64 import b64decode, b64encode
from datetime import UTC, datetime, timedelta
from ipaddress import ip_address
from typing import Final

from cryptography import x509
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import ec, ed25519, rsa
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat, load_pem_private_key

from crdkit.apimachinery.gocompat import duration
from crdkit.apimachinery.gocompat.certificate import Certificate, parse_bundle
from crdkit.apimachinery.meta.types import JsonObject

_Key = rsa.RSAPrivateKey | ec.EllipticCurvePrivateKey | ed25519.Ed25519PrivateKey
_CURVES: Final = {0: ec.SECP256R1(), 256: ec.SECP256R1(), 384: ec.SECP384R1(), 521: ec.SECP521R1()}
_PURPOSES: Final = {"server auth": x509.OID_SERVER_AUTH, "client auth": x509.OID_CLIENT_AUTH}
_KEY_USAGES: Final = (  # in the order of the arguments of x509.KeyUsage
    *("digital signature", "content commitment", "key encipherment", "data encipherment", "key agreement"),
    *("cert sign", "crl sign", "encipher only", "decipher only"),
)


def load_ca(data: JsonObject) -> tuple[_Key, list[Certificate]]:
    """Return the key in the data of a CA's Secret, and its chain of certificates. Raises `ValueError`."""
    own, root, pem = (b64decode(data.get(name) or "") for name in ("tls.crt", "ca.crt", "tls.key"))
    chain = [*dict.fromkeys(parse_bundle(own + b"\n" + root))]
    if not chain:
        raise ValueError("error decoding certificate PEM block")
    key = None if b"ENCRYPTED" in pem else load_pem_private_key(pem, None, unsafe_skip_rsa_key_validation=True)
    is_ca = any(
        isinstance(extension.value, x509.BasicConstraints) and extension.value.ca
        for extension in chain[0].fields.extensions
    )
    if not (is_ca and isinstance(key, _Key) and key.public_key() == chain[0].fields.public_key()):
        raise ValueError("certificate is not a CA, or does not match the private key")
    return key, chain


def issue(spec: JsonObject, ca: JsonObject | None) -> dict[str, str]:
    """Return the data of a Certificate's Secret, signed by ``ca`` (a Secret's data) or itself. Raises `ValueError`."""
    names: list[x509.GeneralName] = [x509.DNSName(name) for name in spec.get("dnsNames", ())]
    names += [x509.IPAddress(ip_address(address)) for address in spec.get("ipAddresses", ())]
    subject = x509.Name([x509.NameAttribute(x509.OID_COMMON_NAME, name)] if (name := spec.get("commonName")) else [])
    if not (names or subject):
        raise ValueError("at least one of commonName, dnsNames or ipAddresses must be set")
    seconds, is_ca = duration.parse(spec.get("duration", "2160h")) / 1e9, spec.get("isCA", False)
    if seconds < 3600 or not 300 <= duration.parse(spec.get("renewBefore", "5m")) / 1e9 < seconds:
        raise ValueError("duration must be at least 1h, and renewBefore at least 5m and less than duration")
    usages = {*(spec.get("usages") or ("digital signature", "key encipherment")), *(["cert sign"] if is_ca else [])}
    if unknown := usages - {*_KEY_USAGES, *_PURPOSES}:
        raise ValueError(f"these usages are invalid or not simulated: {', '.join(sorted(unknown))}")
    now, (key, key_format) = datetime.now(UTC), _generate_key(spec.get("privateKey", {}))
    signer, chain = (key, []) if ca is None else load_ca(ca)
    issuer, serial = chain[0].fields.subject if chain else subject, x509.random_serial_number()
    builder = x509.CertificateBuilder(issuer, subject, key.public_key(), serial, now, now + timedelta(seconds=seconds))
    builder = builder.add_extension(x509.BasicConstraints(is_ca, None), critical=True)
    builder = builder.add_extension(x509.SubjectKeyIdentifier.from_public_key(key.public_key()), critical=False)
    builder = builder.add_extension(x509.AuthorityKeyIdentifier.from_issuer_public_key(signer.public_key()), False)
    if not usages.isdisjoint(_KEY_USAGES):
        builder = builder.add_extension(x509.KeyUsage(*(usage in usages for usage in _KEY_USAGES)), critical=True)
    if purposes := [oid for usage, oid in _PURPOSES.items() if usage in usages]:
        builder = builder.add_extension(x509.ExtendedKeyUsage(purposes), critical=False)
    if names:
        builder = builder.add_extension(x509.SubjectAlternativeName(names), critical=not subject)
    leaf = builder.sign(signer, None if isinstance(signer, ed25519.Ed25519PrivateKey) else hashes.SHA256())
    leaf_pem = leaf.public_bytes(Encoding.PEM)
    served = [leaf_pem, *(member.pem for member in chain if member.fields.issuer != member.fields.subject)]
    files = {"tls.key": key.private_bytes(Encoding.PEM, key_format, NoEncryption())}
    files["tls.crt"] = b"".join(served)
    files["ca.crt"] = chain[-1].pem if chain else leaf_pem
    return {name: b64encode(content).decode() for name, content in files.items()}


def _generate_key(options: JsonObject) -> tuple[_Key, PrivateFormat]:
    formats = {"PKCS1": PrivateFormat.TraditionalOpenSSL, "PKCS8": PrivateFormat.PKCS8}
    match options.get("algorithm", "RSA"), options.get("size", 0), formats.get(options.get("encoding", "PKCS1")):
        case "RSA", size, PrivateFormat() as key_format if size == 0 or 2048 <= size <= 8192:
            return rsa.generate_private_key(65537, size or 2048), key_format
        case "ECDSA", size, PrivateFormat() as key_format if size in _CURVES:
            return ec.generate_private_key(_CURVES[size]), key_format
        case "Ed25519", _, PrivateFormat():
            return ed25519.Ed25519PrivateKey.generate(), PrivateFormat.PKCS8
    raise ValueError("privateKey has an invalid algorithm, size or encoding")
