# One member of a cluster: see docs/operating/containers.md. compose.yaml runs several.

FROM node:26-slim AS build
WORKDIR /source
COPY . .
# Scripts of dependencies only fetch tools that the image has or does not need.
RUN npm ci --ignore-scripts
RUN mkdir /packed && npm pack --pack-destination=/packed
WORKDIR /quorate
# The engine lmdb needs its package, in the version that the tests use.
RUN npm install --ignore-scripts /packed/quorate-*.tgz \
  "lmdb@$(node -p "require('/source/package.json').devDependencies.lmdb")"

FROM node:26-slim
COPY --from=build /quorate /quorate
RUN ln -s /quorate/node_modules/.bin/quorate /usr/local/bin/quorate \
  && mkdir /data && chown node:node /data
USER node
VOLUME /data
# Node.js looks up names on half of these threads. Names of lost members, which take seconds to fail, must not delay
# those of the other members, of which there are at most eight.
ENV UV_THREADPOOL_SIZE=16
# glibc would keep the freed memory of each thread apart.
ENV MALLOC_ARENA_MAX=1
# The plan of an unfinished undo must outlast the container.
ENV XDG_STATE_HOME=/data
# These URLs have no TLS, so the member starts only if the user replaces them or allows that.
ENV QUORATE_DATA_DIR=/data \
  QUORATE_LISTEN_CLIENT_URLS=http://[::]:2379 \
  QUORATE_ADVERTISE_CLIENT_URLS=http://localhost:2379 \
  QUORATE_LISTEN_PEER_URLS=http://[::]:2380 \
  QUORATE_INITIAL_ADVERTISE_PEER_URLS=http://localhost:2380 \
  QUORATE_LISTEN_METRICS_URLS=http://127.0.0.1:2381
EXPOSE 2379 2380
# A member that waits for a majority is healthy: a restart would not help it.
HEALTHCHECK --interval=10s --timeout=5s --start-period=60s \
  CMD ["node", "-e", "fetch('http://127.0.0.1:2381/livez').then(({ ok }) => process.exit(ok ? 0 : 1))"]
ENTRYPOINT ["quorate"]
CMD ["serve"]
