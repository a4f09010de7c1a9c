# Build this from the root of crdkit's repository. Some of crdkit's dependencies have no wheels for Python 3.15.
FROM python:3.14-slim
COPY pyproject.toml README.md LICENSE NOTICE /crdkit/
COPY src /crdkit/src
RUN pip install --no-cache-dir /crdkit
WORKDIR /app
COPY examples/kopf-operator/test_conversion.py .
ENTRYPOINT ["crdkit"]
