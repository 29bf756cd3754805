# Adds SeaweedFS, an S3-compatible server, to docker-compose.yml and makes it the broker's store for tiered topics and backups.
#
#   docker compose -f docker-compose.yml -f deploy/tiered-storage.yml up --detach
#   docker exec kafka1 brolga backup create --bootstrap-server localhost:19092
#
# The S3 port is not published. Change the credentials before you use this anywhere but on your own machine.

x-credentials: &credentials
  AWS_ACCESS_KEY_ID: brolga
  AWS_SECRET_ACCESS_KEY: brolga-example-secret

services:
  kafka1:
    depends_on: [s3]
    environment:
      <<: *credentials
      KAFKA_STORAGE_URL: s3://brolga/example
      KAFKA_STORAGE_S3_ENDPOINT: http://s3:8333
      KAFKA_STORAGE_S3_REGION: us-east-1

  s3:
    image: ${S3_IMAGE:-chrislusf/seaweedfs:4.48}
    entrypoint:
      - weed
      - mini # creates the bucket on the first write
      - -dir=/data
      - -admin.ui=false
      - -webdav=false
      - -master.telemetry=false
      # By default, any web page could read objects with the example's key. No page can have this origin. A page can still list the
      # buckets and upload a form, which only a key of your own prevents.
      - -s3.allowedOrigins=https://none.invalid
      - -filer.allowedOrigins=https://none.invalid
    environment: *credentials
    volumes:
      - s3:/data

volumes:
  s3:
