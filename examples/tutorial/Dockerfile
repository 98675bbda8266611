# The shop of docs/start-kubernetes.md.
FROM alpine:3.22
COPY bin/grpc /usr/local/bin/
ENTRYPOINT ["grpc"]
