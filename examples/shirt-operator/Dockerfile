FROM python:3.14-slim
RUN pip install --no-cache-dir kubernetes
COPY shirt_operator.py /app/
USER 65532
ENTRYPOINT ["python", "/app/shirt_operator.py"]
