/** The releases of Node on which CI runs the tests of programs: one for each major version. `.ci/install-nodes` reads this list. */
export const TESTED_NODES: readonly string[] = ['20.20.2', '22.24.0', '24.24.0', '26.15.1'];

export const IS_TESTED_NODE = TESTED_NODES.includes(process.versions.node);
