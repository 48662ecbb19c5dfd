/**
 * Which long files share their worker process with others, as all quick and slow files do. A new process spends seconds
 * on loading Orrery and on optimising its code, which is a large part of what most long files cost.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from './files.ts';
import { isProof } from './tiers.ts';

/** The files of these folders do most of their work in the test's process. Each group has workers of its own. */
const foldersByGroup = {
  simulations: /^test\/(?:actors|authoring|canaries|checker|faults|host|ml|protocols|scenarios|simulator)\//u,
  commands: /^test\/(?:analysis|cli|compatibility|examples|guide-hunts|judge|report|run|scenario)\//u,
  nodes: /^test\/(?:apps\/(?:chain|inference|learning|market|peers)|live\/(?:own-roles|service))\//u,
};

/** Flower, browsers, GPUs, TensorFlow.js and databases keep processes or global state until the worker ends. */
const keepsState = /\/(?:flower|queue|tfjs|webgpu)\/|\.browser\./u;

/** What a file does that concerns its whole process. */
const usesOfProcess = [
  /\b(?:maxRSS|memoryUsage|getHeapStatistics)\b/u, // It measures the memory.
  /\bvi\.(?:spyOn|stub|useFakeTimers)/u, // It replaces something global.
  /^import '/mu, // It has a module that must run before all others.
  /\/python\.ts'/u, // Its last trainer stays, and may be large.
  /\/command-here\.ts'/u, // `orrery node` changes the settings of V8.
];

/**
 * The group whose workers run a long file, such as `simulations` for test/actors/learning/chaos.long.test.ts. It is
 * undefined if the file needs a process of its own.
 */
export function findWorkerGroup(file: string): string | undefined {
  if (isProof(file) || keepsState.test(file)) return undefined;
  const [group] = Object.entries(foldersByGroup).find(([, folders]) => folders.test(file)) ?? [];
  if (group === undefined) return undefined;
  const text = readFileSync(join(root, file), 'utf8');
  return usesOfProcess.some((use) => use.test(text)) ? undefined : group;
}
