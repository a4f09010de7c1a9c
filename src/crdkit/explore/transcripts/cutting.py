"""Shortens the messages that a transcript keeps."""


def cut(text: str, length: int = 400) -> str:
    """Return at most ``length`` characters of a text, up to a space or a quote. So no word is cut in half."""
    if len(text) <= length:
        return text
    return text[: max(0, *(text.rfind(separator, 0, length) for separator in ' "'))]
