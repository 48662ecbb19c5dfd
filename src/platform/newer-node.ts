/**
 * The functions of Node that an older Node, Bun or Deno may lack. Loading this module there fails with the remedy.
 *
 * Importing such a function by its name would fail before any code runs, with an error that names no remedy.
 */
import fs from 'node:fs';
import nodeModule from 'node:module';
import path from 'node:path';

/** As in `node:module`. */
export const { flushCompileCache, registerHooks } = nodeModule;
/** As in `node:fs`. */
export const { globSync } = fs;
/** As in `node:path`. */
export const { matchesGlob } = path;

function describeRuntime(): string {
  const { bun, deno, node } = process.versions;
  if (bun !== undefined) return `Bun ${bun}`;
  if (deno !== undefined) return `Deno ${deno}`;
  return `Node ${node}`;
}

if ([flushCompileCache, registerHooks, globSync, matchesGlob].some((found) => found === undefined)) {
  const error = new Error(
    `This part of Orrery needs Node 26 or later and this is ${describeRuntime()}: ` +
      'start your program with "npx orrery-node FILE", or your tests with "npx orrery-node --test".',
  );
  // No line of code is at fault, so a stack trace would only hide the remedy.
  error.stack = `Error: ${error.message}`;
  throw error;
}
