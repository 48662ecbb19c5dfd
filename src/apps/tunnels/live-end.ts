/**
 * Runs the actor of a tunnel's end on a live node. The node keeps no journal and no records, so traffic leaves nothing
 * on disk.
 */
import { randomBytes } from 'node:crypto';
import type { RoleDefinition } from '../../authoring/actors/define.ts';
import { InvariantViolation } from '../../kernel/assert.ts';
import type { Value, ValueMap } from '../../kernel/codec.ts';
import type { LiveNode } from '../../live/node/host/live-node.ts';
import type { NodeFolder } from '../../live/node/storage/node-folder.ts';
import { startIncarnation } from '../../live/service/incarnation.ts';
import { Supervisor, type Report } from '../../live/service/supervisor/supervisor.ts';
import type { Shaping } from '../../protocols/tunnels/tunnel/addresses.ts';
import { actorKeys, stateFolderOf, type TunnelConfiguration } from './configuration.ts';
import { carrierLabel } from './disguise/labels.ts';
import { Declined, type Operate } from './forward.ts';
import { CarrierTransport, queueBytesFor, type CarrierTransportOptions } from './transport.ts';

export interface LiveEndOptions extends Pick<CarrierTransportOptions, 'dial'> {
  readonly role: RoleDefinition;
  readonly configuration: TunnelConfiguration;
  readonly routes: readonly ValueMap[];
  readonly observed?: (kind: string, data: ValueMap) => void;
}

export interface LiveEnd {
  readonly operate: Operate;
  readonly transport: CarrierTransport;
  /** Rejects if the actor crashes. */
  readonly failure: Promise<never>;
  /** What the transport, the host and the actor have refused, by reason. */
  readonly refused: () => Record<string, number>;
  readonly stop: () => Promise<void>;
}

/** A client or a server that runs. */
export interface RunningEnd<Status> extends Pick<LiveEnd, 'failure'> {
  readonly status: () => Promise<Status>;
  readonly close: () => Promise<void>;
}

export type RouteDescription = {
  readonly name: string;
  readonly address: string;
  readonly shaping: Shaping;
  readonly label: string;
};

export function describeRoute({ name, address, shaping }: TunnelConfiguration['routes'][number]): RouteDescription {
  return { name, address, shaping, label: carrierLabel };
}

export type Log = (line: string) => void;

const privateFields = ['secret', 'ticketSecret', 'content'];

function refuseSave(): never {
  throw new InvariantViolation('the end of a tunnel has no records');
}

function folderInMemory(path: string): NodeFolder {
  const folder = {
    path,
    secret: randomBytes(32), // The tunnel's own keys reach the vault through an operation.
    lives: 0,
    records: {
      restore: () => ({ records: {}, damaged: [] }),
      findBlob: () => undefined,
      save: refuseSave,
      saveAll: refuseSave,
    },
    beginLife: () => {
      folder.lives += 1;
      return { append: () => {}, flush: () => {}, close: () => {} };
    },
    close: () => {},
  };
  return folder;
}

export async function startEnd({ role, configuration, routes, observed, dial }: LiveEndOptions): Promise<LiveEnd> {
  const options = Object.fromEntries(
    Object.entries(configuration).filter(([key]) => actorKeys.includes(key)),
  ) as ValueMap;
  const config = { tunnels: { ...options, routes, policyOf: {}, owner: 'operations' } };
  const transport = Promise.withResolvers<CarrierTransport>();
  const begin = (report: Report): Promise<LiveNode> =>
    startIncarnation({
      specification: { id: `${role.name}-00`, role, config },
      folder: folderInMemory(stateFolderOf(configuration.file)),
      isDeployed: true,
      startTransport: (events) => {
        const queueBytesMax = queueBytesFor(configuration.buffer);
        transport.resolve(new CarrierTransport({ protocol: role.protocols[0]!.name, events, queueBytesMax, dial }));
        return transport.promise;
      },
      report: (news) => {
        if (news.kind === 'observed') observed?.(news.record, news.data);
        report(news);
      },
    });

  const supervisor = new Supervisor({ begin: async (report) => ({ node: await begin(report) }) });
  const { failure, stop } = await supervisor.launch((words) => new Error(`the tunnel crashed: ${words}`));
  const { node } = supervisor.current ?? (await failure);
  return {
    failure,
    transport: await transport.promise,
    operate: async <Result extends Value>(name: string, input: ValueMap = {}) => {
      const outcome = await node.operate(name, input, privateFields);
      if ('result' in outcome) return outcome.result as Result;
      if (node.hasEnded) await Promise.race([failure, stop()]);
      throw new Declined(outcome.declined);
    },
    refused: () => Object.fromEntries(node.counters.rejected),
    stop,
  };
}
