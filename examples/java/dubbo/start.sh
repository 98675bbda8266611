#!/bin/sh
# Starts the service. Build it with `mvn compile dependency:copy-dependencies`.
#
#   BLUE_GREEN_COLOR=blue BLUE_GREEN_VERSION=v1 ./start.sh -Ddubbo.registry.address=nacos://127.0.0.1:8848 -Ddubbo.protocol.port=50051
set -eu
export DUBBO_LABELS="bg.service=order;bg.color=$BLUE_GREEN_COLOR;bg.version=$BLUE_GREEN_VERSION"
exec java -cp "${CLASSPATH:-target/classes:target/dependency/*}" "$@" shop.OrderService
