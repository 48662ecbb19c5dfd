/** What the report of a swarm adds: the work of each peer, and what held peers up. */
import type { ReportDefinition, ReportReader } from '../../authoring/actors/system.ts';
import { tableOf } from '../../kernel/text/table.ts';

/** Observations that say in `words` what went wrong. */
const troubleNames: ReadonlyMap<string, string> = new Map([
  ['group-not-formed', 'no group'],
  ['all-reduce-refused', 'no all-reduce'],
  ['checkpoint-lost', 'no checkpoint'],
  ['checkpoint-given-up', 'a training was given up'],
  ['swarm-went-back', 'a peer went back'],
  ['swarm-state-missed', 'no state'],
  ['swarm-stopped', 'the swarm stopped'],
  ['swarm-peer-left', 'a peer left'],
  ['gossip-skipped', 'too few models'],
  ['gossip-model-refused', 'a model was refused'],
]);

type Work = { peer: string; rounds: number; steps: number; 'samples a second': number; 'states taken': number };

function read(): ReportReader {
  const peers = new Map<string, Work>();
  const troubles = new Map<string, { what: string; times: number; last: string }>();
  const workOf = (peer: string): Work => {
    if (!peers.has(peer)) peers.set(peer, { peer, rounds: 0, steps: 0, 'samples a second': 0, 'states taken': 0 });
    return peers.get(peer)!;
  };
  return {
    observation({ kind, node, data }) {
      const what = troubleNames.get(kind);
      if (what !== undefined) {
        troubles.set(what, {
          what,
          times: (troubles.get(what)?.times ?? 0) + 1,
          last: String(data['words'] ?? data['reason']),
        });
      }
      if (kind === 'swarm-stepped') workOf(node).rounds += 1;
      if (kind === 'swarm-state-taken') workOf(node)['states taken'] += 1;
      if (kind !== 'swarm-trained') return;
      workOf(node).steps += Number(data['steps']);
      workOf(node)['samples a second'] = Number(Number(data['speed']).toPrecision(3));
    },
    tables: () => ({
      'swarm-peers': tableOf(
        ['peer', 'rounds', 'steps', 'samples a second', 'states taken'],
        [...peers.keys()].sort().map(workOf),
      ),
      'swarm-troubles': tableOf(['what', 'times', 'last'], troubles.values()),
    }),
    spans: () => [],
  };
}

export const swarmReport: ReportDefinition = {
  facts: [
    { section: 'swarm', keys: ['method', 'dataset', 'model', 'rounds', 'topology', 'aggregate', 'compression'] },
    { section: 'gossip-averaging', keys: ['dataset', 'model', 'rounds', 'topology', 'aggregate', 'compression'] },
  ],
  charts: [],
  read,
  listings: [
    {
      title: 'Work by peer',
      data: 'swarm-peers',
      lead: 'The rounds in which each peer averaged, its local steps, and its last speed.',
    },
    { title: 'What held peers up', data: 'swarm-troubles', isInSummary: true, lead: 'By kind, with the last of each.' },
  ],
};
