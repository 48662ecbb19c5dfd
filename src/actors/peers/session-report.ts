/** What the report of a run shows of sessions. */
import type { ReportDefinition, ReportReader } from '../../authoring/actors/system.ts';
import { inIdOrder } from '../../kernel/ids.ts';
import { observing } from '../../kernel/properties.ts';
import { tableOf } from '../../kernel/text/table.ts';
import type { SessionData } from '../../protocols/peers/sessions/observations.ts';

const { isKind } = observing<SessionData>();

const loads = ['connections', 'handshakes', 'requests'] as const;
const peersShownMax = 100;

type PeerRow = Record<(typeof loads)[number] | 'opened' | 'bans', number>;

function read(): ReportReader {
  const peers = new Map<string, PeerRow>();
  const ends = new Map<string, { stage: string; reason: string; count: number }>();
  return {
    observation(seen) {
      const { node, kind, data } = seen;
      // Only the role `peer` says `outsider`; a user's role may use the same kinds.
      if (kind === 'peer-started' && 'outsider' in data && !peers.has(node)) {
        peers.set(node, { opened: 0, connections: 0, handshakes: 0, requests: 0, bans: 0 });
      }
      const row = peers.get(node);
      if (row === undefined) return;
      if (isKind(seen, 'peer-load')) for (const load of loads) row[load] = Math.max(row[load], seen.data[load]);
      if (kind === 'session-opened') row.opened += 1;
      if (kind === 'ban-imposed') row.bans += 1;
      if (!isKind(seen, 'session-ended')) return;
      const { stage, reason } = seen.data;
      ends.set(`${stage} ${reason}`, { stage, reason, count: (ends.get(`${stage} ${reason}`)?.count ?? 0) + 1 });
    },
    tables() {
      const rows = inIdOrder(peers.keys())
        .slice(0, peersShownMax)
        .map((peer) => ({ peer, ...peers.get(peer) }));
      return {
        sessions: tableOf(['peer', 'opened', ...loads, 'bans'], rows),
        ends: tableOf(
          ['stage', 'reason', 'count'],
          [...ends.values()].sort((a, b) => b.count - a.count),
        ),
      };
    },
    spans: () => [],
  };
}

export const sessionReport: ReportDefinition = {
  facts: { section: 'sessions', keys: ['handshake', 'strangers'] },
  charts: [],
  read,
  listings: [
    {
      title: 'Sessions',
      lead: `For up to ${peersShownMax} peers: sessions opened; the most connections, handshakes and requests at one time; bans imposed.`,
      data: 'sessions',
    },
    {
      title: 'Ends of sessions',
      lead: 'In which stage sessions and handshakes ended, and why. Both ends count.',
      data: 'ends',
    },
  ],
};
