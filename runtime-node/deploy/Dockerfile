# The image of a node and of the command line. Build it in the project's folder:
#   docker build -f runtime-node/deploy/Dockerfile -t wavetank:0.9.0 .
# A node in a container listens beyond loopback, so it needs WAVETANK_CERTS and WAVETANK_ACCESS_FILE, as in compose.yaml.

FROM node:24-bookworm-slim AS build
WORKDIR /source
COPY . .
RUN npm ci --no-audit --no-fund
# What the package publishes, with the locked versions of its dependencies.
RUN mkdir /opt/wavetank \
  && WAVETANK_IS_BUILT=1 npm pack --silent \
  && tar -xzf wavetank-*.tgz -C /opt/wavetank --strip-components 1 \
  && cp package-lock.json /opt/wavetank/
WORKDIR /opt/wavetank
RUN npm ci --omit=dev --ignore-scripts --no-audit --no-fund
# Node never loads these: types, source maps, LevelDB's sources, and its binaries for other systems.
RUN find node_modules -type f \( -name '*.map' -o -name '*.d.ts' -o -name '*.d.[cm]ts' \) -delete \
  && find node_modules/classic-level/deps -type f ! -name 'LICENSE*' ! -name 'COPYING*' -delete \
  && find node_modules/classic-level/prebuilds -mindepth 1 -maxdepth 1 ! -name "linux-$(node -p process.arch)" -exec rm -r {} + \
  && chmod 755 dist/runtime-node/cli/main.js

FROM debian:bookworm-slim
COPY --from=build /usr/local/bin/node /usr/local/bin/node
COPY --from=build /usr/local/LICENSE /usr/share/doc/node/LICENSE
COPY --from=build /opt/wavetank /opt/wavetank
RUN ln -s /opt/wavetank/dist/runtime-node/cli/main.js /usr/local/bin/wavetank \
  && useradd --uid 10001 --no-create-home --home-dir /data wavetank \
  && install -d -o 10001 -g 10001 /data
USER 10001:10001
WORKDIR /data
# A folder inside the volume: the root of a volume may hold lost+found, and cannot be renamed by a restore.
ENV WAVETANK_DATA=/data/node
EXPOSE 2070 2075
ENTRYPOINT ["wavetank"]
CMD ["--help"]
