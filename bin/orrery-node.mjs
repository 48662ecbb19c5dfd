#!/usr/bin/env node
/**
 * `orrery-node ARGUMENTS`: the Node that Orrery runs on, for the scripts of a project.
 *
 * `node` in a script is not always that Node. pnpm links only the programs of direct dependencies, and npm 10 deletes
 * the link when it skips the Node packages of other platforms.
 */
import { runNode } from './bundled-node.mjs';

runNode(process.argv.slice(2));
