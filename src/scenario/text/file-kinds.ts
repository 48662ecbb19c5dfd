/** Errors for a file of the wrong kind, which name the command that takes it. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { shellWord } from '../../platform/user-shell.ts';
import type { Problem } from '../problems.ts';
import type { SourceNode } from './source.ts';

/** The error for a study where a scenario was expected, and for a scenario where a study was. */
export function otherKind(root: SourceNode, wanted: 'scenario' | 'study'): Problem | undefined {
  const has = (key: string): boolean => root.kind === 'map' && root.entries.has(key);
  const isScenario = has('nodes') && !has('axes');
  const isStudy = has('axes') && has('scenario') && !has('nodes');
  const isOtherKind = wanted === 'scenario' ? isStudy : isScenario;
  if (!isOtherKind) return undefined;
  const { file } = root.at;
  const [kind, verb] = isStudy ? ['study', 'study'] : ['scenario', 'run'];
  return { at: { file }, path: '', message: `is a ${kind}: \`orrery ${verb} ${shellWord(file)}\` runs it` };
}

/** The error for a folder where a file was expected. */
export function folderWords(folder: string, wanted: string): string {
  const repeat = existsSync(join(folder, 'verdict.json'))
    ? `; it is a run, which \`orrery replay ${shellWord(folder)}\` repeats`
    : '';
  return `is a folder, but a ${wanted} was expected${repeat}`;
}
