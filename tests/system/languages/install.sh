#!/usr/bin/env bash
# Installs the clients for Python and Java that any-language.long.test.ts runs. Needs pip and Maven.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")"
cache=$PWD/../../../node_modules/.cache
python3 -m pip install --quiet --upgrade --target "$cache/etcd3gw" etcd3gw==2.8.0
mvn --quiet --batch-mode dependency:copy-dependencies "-DoutputDirectory=$cache/jetcd"
