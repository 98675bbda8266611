# The image of the Helm chart. It contains the command and the controller.
#
#   docker build -t registry.example.com/bluegreen:1.0.0 .
#
# The build stage has no C compiler, so both programs are linked statically.
FROM --platform=$BUILDPLATFORM golang:1.27-alpine AS build
ARG TARGETOS
ARG TARGETARCH
ENV OUT=/out GOOS=$TARGETOS GOARCH=$TARGETARCH
WORKDIR /src
COPY go.mod go.sum ./
COPY controller/go.mod controller/go.sum controller/
RUN go -C controller mod download
COPY . .
# The suite in controller/e2e builds its programs with this command.
RUN go build -ldflags='-s -w' -o "$OUT/" ./cmd/bluegreen && \
    go build -C controller -ldflags='-s -w' -o "$OUT/" ./cmd/bluegreen-controller

# Alpine has CA certificates, and the sh that commands in plans need.
FROM alpine:3.22
COPY --from=build /out/ /usr/local/bin/
USER 10001:10001
ENTRYPOINT ["bluegreen"]
