/** The folder of a soak of two hours, without the two hours. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { version } from '../../../src/platform/version.ts';
import type { SoakVerdict } from '../../../src/run/soak/soak-verdict.ts';
import { trendOf } from '../../../src/run/soak/trend.ts';
import { codeId } from '../../../src/scenario/identity.ts';

/** Each role has a network of its own, which `faults` faults have hit. */
export function writeSoak(
  folder: string,
  roles: readonly string[],
  changes: Partial<SoakVerdict> = {},
  faults: number = 70,
): string {
  const networks = roles.map((name) => ({
    name,
    ownCode: [],
    nodes: 1,
    faults,
    kills: 0,
    observations: 1,
    properties: 1,
    work: [],
  }));
  const trend = trendOf(Array(8).fill(30), { share: 0.05, amount: 2 }, 7_200e6);
  const trends = roles.map((role) => ({
    network: role,
    subject: `${role}-00`,
    measure: 'descriptors',
    unit: '',
    ...trend,
  }));
  const verdict: SoakVerdict = {
    format: 1,
    kind: 'soak',
    orrery: version(),
    verdict: 'flat',
    seed: 1,
    code: codeId(),
    startedAt: '2030-01-01T00:00:00Z',
    plannedSeconds: 7_200,
    seconds: 7_200,
    findings: [],
    networks,
    trends,
    ...changes,
  };
  mkdirSync(folder, { recursive: true });
  writeFileSync(join(folder, 'verdict.json'), JSON.stringify(verdict));
  return folder;
}
