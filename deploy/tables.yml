# Adds SeaweedFS, an S3-compatible server, to docker-compose.yml and makes it the broker's store for tables. The catalog and the store
# are published on this machine, so that DuckDB can query the tables from the host. See docs/use/tables.md.
#
#   docker compose -f docker-compose.yml -f deploy/tables.yml up --detach --wait
#
# Change the credentials before you use this anywhere but on your own machine.

services:
  kafka1:
    depends_on: [s3]
    ports:
      - "127.0.0.1:8181:8181"
    environment:
      AWS_ACCESS_KEY_ID: brolga
      AWS_SECRET_ACCESS_KEY: brolga-example-secret
      KAFKA_TABLES_URL: s3://lake/tables
      KAFKA_TABLES_LISTENER: http://0.0.0.0:8181
      KAFKA_STORAGE_S3_ENDPOINT: http://s3:8333
      KAFKA_STORAGE_S3_REGION: us-east-1

  s3:
    extends: {file: deploy/tiered-storage.yml, service: s3} # its -s3.allowedOrigins keeps web pages from reading the tables
    environment:
      S3_BUCKET: lake # created at the start, because the broker reports a missing bucket
    ports:
      - "127.0.0.1:8333:8333"

volumes:
  s3:
