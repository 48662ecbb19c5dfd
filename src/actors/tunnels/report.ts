/** What the report of a run shows of tunnels: which route carried each session when, and what that cost. */
import type { ReportDefinition, ReportReader } from '../../authoring/actors/system.ts';
import { compareText } from '../../kernel/ids.ts';
import { observing } from '../../kernel/properties.ts';
import { tableOf } from '../../kernel/text/table.ts';
import { microsPerSecond } from '../../kernel/time.ts';
import type { TunnelData, TunnelObserved } from '../../protocols/tunnels/tunnel/observations.ts';

const { isKind } = observing<TunnelData>();

const movesShownMax = 200;

type Client = Pick<TunnelObserved<'tunnel-client-started'>, 'policy' | 'routes'> & {
  account?: TunnelObserved<'tunnel-account'>;
};
type Move = { at_s: number; client: string; from: string; to: string; why: string; silent_ms: number };

const rounded = (value: number): number => Math.round(value * 1_000) / 1_000;

function read(): ReportReader {
  const clients = new Map<string, Client & { empty_at_s?: number }>();
  const moves: Move[] = [];
  return {
    observation(seen) {
      const { at, node } = seen;
      if (isKind(seen, 'tunnel-client-started')) clients.set(node, { ...clients.get(node), ...seen.data });
      const client = clients.get(node);
      if (client === undefined) return;
      const at_s = rounded(at / microsPerSecond);
      if (isKind(seen, 'tunnel-account')) client.account = seen.data;
      if (isKind(seen, 'tunnel-battery-empty')) client.empty_at_s ??= at_s;
      if (!isKind(seen, 'tunnel-moved') || moves.length === movesShownMax) return;
      const { from, to, why, silentUs } = seen.data;
      moves.push({ at_s, client: node, from: from ?? '', to, why, silent_ms: Math.round(silentUs / 1_000) });
    },
    tables() {
      const rows = [...clients]
        .sort(([a], [b]) => compareText(a, b))
        .map(([client, { policy, routes, account, empty_at_s }]) => ({
          client,
          policy,
          cost: rounded(account?.cost ?? 0),
          joules: rounded(account?.joules ?? 0),
          empty_at_s: empty_at_s ?? '',
          bytes: routes.map(({ name }, index) => `${name} ${account?.bytes[index] ?? 0}`).join(', '),
        }));
      return {
        tunnels: tableOf(['client', 'policy', 'cost', 'joules', 'empty_at_s', 'bytes'], rows),
        moves: tableOf(['at_s', 'client', 'from', 'to', 'why', 'silent_ms'], moves),
      };
    },
    spans: () => [],
  };
}

export const tunnelReport: ReportDefinition = {
  facts: { section: 'tunnels', keys: ['policy', 'profile'] },
  charts: [],
  read,
  listings: [
    {
      title: 'Tunnels',
      lead: 'What each client has used, and the bytes of each route.',
      data: 'tunnels',
      isInSummary: true,
    },
    {
      title: 'Moves of sessions',
      lead: `When each session came to which route; up to ${movesShownMax} moves.`,
      data: 'moves',
    },
  ],
};
