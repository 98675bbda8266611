# The last stage of ../Dockerfile, for programs that GoReleaser has built.
FROM alpine:3.22
COPY bluegreen bluegreen-controller /usr/local/bin/
USER 10001:10001
ENTRYPOINT ["bluegreen"]
