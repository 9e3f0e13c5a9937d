# From the root of the repository: docker build -f scripts/deploy/Dockerfile -t mokka-cluster .

FROM node:26-bookworm-slim AS build
WORKDIR /build
COPY package.json package-lock.json .npmrc tsconfig.json tsconfig.build.json ./
COPY scripts/build scripts/build
COPY src src
# No package has to be compiled here: those with native parts bring them. What compiles this one is left behind.
RUN npm ci --ignore-scripts && npm run build && npm prune --omit=dev --ignore-scripts

FROM node:26-bookworm-slim
ENV NODE_ENV=production DATA_DIR=/var/lib/mokka-cluster
# The kernel drops a SIGKILL that process 1 sends to itself, and a node whose disk hangs ends in that way. So tini is process 1.
RUN apt-get update && apt-get install --yes --no-install-recommends tini && rm -rf /var/lib/apt/lists/*
# The user's number is the same everywhere, so that files can be given to it from outside.
RUN groupadd --gid 10001 mokka-cluster \
  && useradd --uid 10001 --gid 10001 --no-create-home --home-dir /nonexistent --shell /usr/sbin/nologin mokka-cluster \
  && install -d -o mokka-cluster -g mokka-cluster -m 0700 /var/lib/mokka-cluster \
  && ln -s /opt/mokka-cluster/dist/bin/mokkaCluster.js /usr/local/bin/mokka-cluster
COPY --from=build /build/package.json /opt/mokka-cluster/package.json
COPY --from=build /build/node_modules /opt/mokka-cluster/node_modules
COPY --from=build /build/dist /opt/mokka-cluster/dist
USER 10001:10001
WORKDIR /var/lib/mokka-cluster
VOLUME /var/lib/mokka-cluster
STOPSIGNAL SIGTERM
ENTRYPOINT ["tini", "--", "mokka-cluster"]
CMD ["node"]
