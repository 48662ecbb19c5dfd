/** The canaries: each planted bug with the switch that takes it out and the name under which it must be found. */
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { VerdictClass } from '../../../src/judge/verdict.ts';

export interface Canary {
  readonly name: string;
  /** The path of its scenario, from the root of the project. */
  readonly file: string;
  /** The setting of its healthy twin. */
  readonly healthy: string;
  readonly verdict: VerdictClass;
  /** Empty where it shows as a run that does not end. */
  readonly property: string;
}

const canary = (name: string, section: string, property: string, verdict: VerdictClass = 'fail'): Canary => ({
  name,
  file: `test/canaries/${name}/${name}.yaml`,
  healthy: `${section}.planted=false`,
  verdict,
  property,
});

export const canaries: readonly Canary[] = [
  canary('clock-trust', 'leases', 'a lease is used by its holder alone'),
  canary('double-count', 'ballots', 'a ballot is counted once'),
  canary('equivocation', 'proposals', 'acceptors accept one value a round'),
  canary('lost-update', 'till', 'no addition is lost'),
  canary('missing-timeout', 'counter', '', 'stalled'),
  canary('order-dependence', 'sums', 'all summers come to the same sum'),
  canary('overflow', 'meter', 'a total never falls'),
  canary('resource-leak', 'lobby', 'a lobby holds no more than there are guests'),
  canary('split-brain', 'candidacy', 'one candidate leads a term'),
  canary('stale-read', 'mirror', 'a read is as new as the last acknowledged write'),
  canary('unbounded-retry', 'desk', 'a question is asked forty times at most'),
  canary('unsynced-acknowledgement', 'safe', 'an acknowledged deposit outlives a crash'),
];

/** The path of a canary's scenario on this machine. */
export const canaryPath = ({ file }: Canary): string => join(fileURLToPath(new URL('../../..', import.meta.url)), file);
