/** The folder of a soak of two hours, without the two hours. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { SoakVerdict } from '../../src/run/soak/soak-verdict.ts';
import { codeId } from '../../src/scenario/identity.ts';

export function writeSoak(folder: string, changes: Partial<SoakVerdict> = {}): string {
  const verdict: SoakVerdict = {
    format: 1, kind: 'soak', verdict: 'flat', seed: 1, code: codeId(), startedAt: '2030-01-01T00:00:00Z', plannedSeconds: 7_200,
    seconds: 7_200, findings: [], networks: [], trends: [], ...changes,
  };
  mkdirSync(folder, { recursive: true });
  writeFileSync(join(folder, 'verdict.json'), JSON.stringify(verdict));
  return folder;
}
