/** The schema of a node's configuration, from a file, flags or the environment. */
import * as Schema from 'effect/Schema';
import { SizeBytes } from '../../../authoring/protocols/schemas/quantities.ts';
import { parseNodeId } from '../../../kernel/ids.ts';
import { isTcpAddress, tcpAddressForm } from '../../node/address-form.ts';
import type { NodeKeyName } from './node-keys.ts';

const optional = Schema.optionalKey;
const FilledText = Schema.String.check(Schema.isMinLength(1, { expected: 'a text that is not empty' }));
const Address = Schema.String.check(Schema.makeFilter(isTcpAddress, { expected: tcpAddressForm }));
const idForm = 'a node such as worker-03: its role, a dash and at least two digits';

/** `127.0.0.1:7070`, `[::1]:7070` or `localhost:7070`. */
const controlPattern = /^(\[[\da-f:.]+\]|[\w.-]+):(\d{1,5})$/iu;

export interface ControlAddress {
  readonly host: string;
  readonly port: number;
}

/** Parses the address of the control server; undefined for `off` and for invalid addresses. */
export function controlAddressOf(text: string): ControlAddress | undefined {
  const [, host, port] = controlPattern.exec(text) ?? [];
  if (host === undefined || Number(port) > 65_535) return undefined;
  return { host: host.replaceAll(/[[\]]/gu, ''), port: Number(port) };
}

const fields = {
  id: optional(Schema.String.check(Schema.makeFilter((text) => parseNodeId(text) !== undefined, { expected: idForm }))),
  role: optional(FilledText),
  index: optional(
    Schema.Union([Schema.Int.check(Schema.isBetween({ minimum: 0, maximum: 999_999 })), Schema.Literal('hostname')]),
  ),
  scenario: optional(FilledText),
  set: optional(Schema.Array(Schema.String)),
  seed: optional(
    Schema.Int.check(
      Schema.isBetween({ minimum: 0, maximum: Number.MAX_SAFE_INTEGER }, { expected: 'an integer from 0 to 2^53 − 1' }),
    ),
  ),
  roster: optional(FilledText),
  data: optional(FilledText),
  trainer: optional(Schema.Union([FilledText, Schema.Array(FilledText)])),
  masks: optional(Schema.Literals(['required', 'optional'])),
  site: optional(FilledText),
  shares: optional(FilledText),
  policy: optional(FilledText),
  rolesWithoutSite: optional(Schema.Array(FilledText)),
  listen: optional(Schema.Array(Address)),
  announce: optional(Schema.Array(Address)),
  bootstrap: optional(Schema.Array(Address)),
  relay: optional(Schema.Literals(['serve', 'use', 'off'])),
  dialStrangers: optional(Schema.Literals(['near', 'anywhere'])),
  proxy: optional(FilledText),
  proxyFile: optional(FilledText),
  networkKey: optional(FilledText),
  journal: optional(Schema.Literals(['write', 'fsync', 'off'])),
  journalMax: optional(SizeBytes.check(Schema.isGreaterThanOrEqualTo(65_536, { expected: 'at least 64 KiB' }))),
  accelerator: optional(Schema.Literals(['webgpu', 'off'])),
  epsilonMax: optional(
    Schema.Union([
      Schema.Finite.check(Schema.isBetween({ minimum: 0.001, maximum: 1_000_000 })),
      Schema.Literal('off'),
    ]),
  ),
  metered: optional(Schema.Union([Schema.Literals(['on', 'off']), SizeBytes])),
  start: optional(Schema.Literals(['now', 'stay', 'demand'])),
  control: optional(
    Schema.String.check(
      Schema.makeFilter((text) => text === 'off' || controlAddressOf(text) !== undefined, {
        expected: 'a host and a port such as 127.0.0.1:7070, or off',
      }),
    ),
  ),
  tokenFile: optional(FilledText),
  httpLimits: optional(FilledText),
  log: optional(Schema.Literals(['json', 'text'])),
  logLevel: optional(Schema.Literals(['debug', 'info', 'warn', 'error'])),
} satisfies Readonly<Record<NodeKeyName, Schema.Top>>;

export const nodeSchema = Schema.Struct(fields);
export type NodeSettings = (typeof nodeSchema)['Type'];

/** The configuration as written in a file, where quantities have units. */
export type WrittenNodeSettings = (typeof nodeSchema)['Encoded'];
