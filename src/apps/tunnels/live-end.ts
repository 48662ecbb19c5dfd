/**
 * Runs the actor of a tunnel's end on a live node. The node keeps no journal and no records, so traffic leaves nothing
 * on disk.
 */
import { randomInt } from 'node:crypto';
import type { RoleDefinition } from '../../actors/define.ts';
import { InvariantViolation } from '../../kernel/assert.ts';
import { BlobStore } from '../../kernel/blobs.ts';
import type { Value, ValueMap } from '../../kernel/codec.ts';
import { seedKey } from '../../kernel/draws.ts';
import { limits } from '../../kernel/limits.ts';
import { LiveNode } from '../../live/node/host/live-node.ts';
import { unconducted } from '../../live/node/host/orders.ts';
import type { NodeFolder } from '../../live/node/storage/node-folder.ts';
import { wallClock } from '../../live/service/live-network.ts';
import { sha256Node } from '../../platform/sha256.ts';
import { resolveEnvironment } from '../../scenario/environment.ts';
import { actorKeys, stateFolderOf, type TunnelConfiguration } from './configuration.ts';
import { carrierLabel } from './disguise/labels.ts';
import type { Shaping } from './disguise/shaping.ts';
import { Declined, type Operate } from './forward.ts';
import { CarrierTransport, type CarrierTransportOptions } from './transport.ts';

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

/** What a link may hold besides the session's buffer: headers, acknowledgements and probes. */
const queueSlackBytes = 1_048_576;

const unused = (part: string) => (): never => {
  throw new InvariantViolation(`the end of a tunnel has no ${part}`);
};

function folderInMemory(path: string): NodeFolder {
  const folder = {
    path,
    secret: new Uint8Array(32),
    lives: 0,
    records: { restore: () => ({ records: {}, damaged: [] }), save: unused('records') },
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
  const { promise: failure, reject } = Promise.withResolvers<never>();
  failure.catch(() => {}); // The caller may begin to wait only later.
  let crash: Error | undefined;
  const transport = Promise.withResolvers<CarrierTransport>();
  const node = new LiveNode({
    specification: { id: `${role.name}-00`, role, config, draws: 2 },
    folder: folderInMemory(stateFolderOf(configuration.file)),
    blobs: new BlobStore(sha256Node, limits.liveBlobBytesBeforeCollection),
    pinned: [],
    sha256: sha256Node,
    tasks: new Map(),
    runner: { begin: unused('tasks') },
    signer: { sign: unused('signing key'), verify: () => false },
    root: seedKey(1, 0),
    now: wallClock(),
    dice: () => randomInt(0x7fff_ffff_ffff),
    code: '',
    isDeployed: true,
    environment: resolveEnvironment({}, () => {}),
    standing: unconducted,
    startTransport: (events) => {
      const queueBytesMax = 2 * configuration.buffer + queueSlackBytes;
      transport.resolve(new CarrierTransport({ protocol: role.protocols[0]!.name, events, queueBytesMax, dial }));
      return transport.promise;
    },
    report: (said) => {
      if (said.kind === 'observed') observed?.(said.record, said.data);
      else if (said.kind === 'ended' && said.how === 'crashed')
        reject((crash = new Error(`the tunnel crashed: ${said.words}`)));
    },
  });
  await node.start();
  return {
    failure,
    transport: await transport.promise,
    operate: async <Result extends Value>(name: string, input: ValueMap = {}) => {
      const outcome = await node.operate(name, input, privateFields);
      if ('result' in outcome) return outcome.result as Result;
      throw crash ?? new Declined(outcome.declined);
    },
    refused: () => Object.fromEntries(node.counters.rejected),
    stop: () => node.stop(),
  };
}
