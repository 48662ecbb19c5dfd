/**
 * Finds the control servers of the validators that a command asks, calls them, and checks the form of their answers.
 */
import { existsSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import * as Schema from 'effect/Schema';
import type { ValueMap } from '../../../kernel/codec.ts';
import { parseNodeId, type NodeId } from '../../../kernel/ids.ts';
import { ControlClient } from '../../../live/client/control-client.ts';
import { Declined, NoAnswer, NodeApiError, Refused, TryLater, Unauthorized } from '../../../live/client/errors.ts';
import { readToken } from '../../../live/service/configuration/secret-file.ts';
import { readControlAddresses, type ControlledPlace } from '../../../live/service/control/control-addresses.ts';
import { chainOperations, type OperationResults } from '../../../protocols/chain/operations.ts';
import { problemText } from '../../../scenario/problems.ts';
import { CommandRefused } from '../../../terminal/command-refused.ts';
import { folderOf, type Call } from './flags.ts';
import { gatewayOf, type Gateway } from './gateway.ts';
import { ChainFailed } from './outcomes.ts';

type Name = keyof OperationResults;
export type Status = OperationResults['chain.status'];

const statusTimeouts = { timeoutMs: 5_000, waitMsMax: 2_000 };
/** How long the choice of a node waits for the others, once one has answered. */
const stragglersMs = 300;

export type Validator = Pick<ControlledValidator, 'name' | 'ask' | 'status'>;

function declinedBy(name: string, declined: string): ChainFailed {
  if (declined === 'starting') return new ChainFailed('unavailable', declined, `${name} is starting`);
  if (declined === 'noFinalBlock') return new ChainFailed('unavailable', declined, `${name} has no final block yet`);
  return new ChainFailed('declined', declined, `${name} declined: ${declined}`);
}

const notValidator = (name: string, operation: string): ChainFailed =>
  new ChainFailed(
    'unavailable',
    'notValidator',
    `${name} does not answer ${operation} as a validator of this version does`,
  );

class ControlledValidator {
  readonly #place: ControlledPlace;
  readonly #signal: AbortSignal;
  /** For messages. */
  readonly name: string;

  constructor(place: ControlledPlace, signal: AbortSignal) {
    this.#place = place;
    this.#signal = signal;
    this.name = place.node === undefined ? place.address : `${place.node} at ${place.address}`;
  }

  /** Throws `ChainFailed`, and `CommandRefused` if the token is missing or wrong. */
  async ask<Asked extends Name>(
    name: Asked,
    input: ValueMap = {},
    cancel?: AbortSignal,
  ): Promise<OperationResults[Asked]> {
    const { changes } = chainOperations[name];
    const signal = cancel === undefined ? this.#signal : AbortSignal.any([this.#signal, cancel]);
    try {
      return await this.#call(name, input, changes, signal).catch((error: unknown) => {
        // A read shows the token only to a server that asks for it, or that limits callers without it.
        if ((error instanceof Unauthorized || error instanceof TryLater) && !changes) {
          return this.#call(name, input, true, signal);
        }
        throw error;
      });
    } catch (error) {
      throw error instanceof NodeApiError ? this.#failureOf(name, error) : error;
    }
  }

  async #call<Asked extends Name>(
    name: Asked,
    input: ValueMap,
    withToken: boolean,
    signal: AbortSignal,
  ): Promise<OperationResults[Asked]> {
    const { address, tokenFile } = this.#place;
    if (!URL.canParse(address)) {
      throw new ChainFailed('unavailable', 'unreachable', `${this.name} has a malformed address`);
    }
    const token = withToken && tokenFile !== undefined ? readToken(tokenFile) : undefined;
    if (token?.kind === 'refused') throw new CommandRefused(problemText(token.problem));
    const timeouts = { ...(name === 'chain.status' && statusTimeouts), ...(!withToken && { waitMsMax: 0 }) };
    const options = { token: token?.text, operations: chainOperations, ...timeouts };
    return (await new ControlClient(address, options).call<Name>(name, input, { signal })) as OperationResults[Asked];
  }

  #failureOf(name: Name, error: NodeApiError): Error {
    if (error instanceof NoAnswer) {
      const advice = error.reason === 'ECONNREFUSED' ? '. It is down or still starting: try again once it runs' : '';
      return new ChainFailed('unavailable', 'unreachable', `${this.name} does not answer: ${error.reason}${advice}`);
    }
    if (error instanceof Unauthorized) {
      return new CommandRefused(`${this.name} refused: ${error.words}. Give the token's file with --token-file`);
    }
    const declined = error instanceof Declined ? (error.declined ?? '') : '';
    if (/^[A-Za-z]{1,64}$/u.test(declined)) return declinedBy(this.name, declined);
    if (error instanceof TryLater || (error instanceof Refused && [503, 504].includes(error.status))) {
      return new ChainFailed('unavailable', 'busy', `${this.name} is not ready: ${error.words}`);
    }
    return notValidator(this.name, name);
  }

  /** The nodes of several machines have the same addresses on loopback, so the name is checked. */
  async status(cancel?: AbortSignal): Promise<Status> {
    const status = await this.ask('chain.status', {}, cancel);
    if (status.node === (this.#place.node ?? status.node)) return status;
    throw new ChainFailed(
      'unavailable',
      'otherNode',
      `${this.name} is not on this machine: ${status.node} answers there`,
    );
  }
}

/** These reasons say nothing against the request, which may even have been done. */
const notReady: ReadonlySet<string> = new Set([
  'busy',
  'aborted',
  'outcomeUnknown',
  'nodeStopped',
  'tooManyOperations',
]);
const busyPausesMs = [250, 500, 1_000, 2_000];

/** A validator of an open chain, as a stranger reaches it. */
function publicValidator(gateway: Gateway, node: NodeId, interrupted: AbortSignal): Validator {
  async function ask<Asked extends Name>(
    name: Asked,
    input: ValueMap = {},
    cancel: AbortSignal = interrupted,
  ): Promise<OperationResults[Asked]> {
    let outcome = await gateway.call(node, name, input, cancel);
    for (const pauseMs of busyPausesMs) {
      if ('result' in outcome || outcome.declined !== 'busy') break;
      await sleep(pauseMs);
      outcome = await gateway.call(node, name, input, cancel);
    }
    if ('declined' in outcome) {
      const { declined } = outcome;
      throw notReady.has(declined)
        ? new ChainFailed('unavailable', 'busy', `${node} is busy`)
        : declinedBy(node, declined);
    }
    const schema: Schema.Codec<unknown> = chainOperations[name].result;
    if (!Schema.is(schema)(outcome.result)) throw notValidator(node, name);
    const { chain = gateway.chain } = outcome.result as ValueMap;
    if (chain === gateway.chain) return outcome.result as OperationResults[Asked];
    throw new ChainFailed('notVerified', 'otherChain', `${node} is not on the chain of the genesis, ${gateway.chain}`);
  }
  return { name: node, ask, status: (cancel) => ask('chain.status', {}, cancel) };
}

/** The control servers that `place` names, each with its token file if it has one. Throws `CommandRefused`. */
export function placesIn(place: string): ControlledPlace[] {
  const read = readControlAddresses(place);
  if (read.kind === 'refused') throw new CommandRefused(read.words);
  return read.nodes.map((one) => (read.tokenFile === undefined ? one : { tokenFile: read.tokenFile, ...one }));
}

export const isUndeployed = (folder: string): boolean =>
  existsSync(`${folder}/chain.yaml`) && !existsSync(`${folder}/README.txt`) && !existsSync(`${folder}/node.yaml`);

export function placesInFolder(call: Call, otherwise: string): ControlledPlace[] {
  const folder = folderOf(call);
  if (!existsSync(folder)) {
    throw new CommandRefused(`the folder ${folder} does not exist: name a network's folder with --net${otherwise}`);
  }
  const deploy = `orrery deploy ${folder}/chain.yaml --target systemd --out ${folder}`;
  if (isUndeployed(folder)) {
    throw new CommandRefused(`first run \`${deploy}\`, or \`orrery chain start\``);
  }
  return placesIn(folder);
}

/** The validators of the network's folder, or the one that `wantedNode` names by its id or address. */
export function validatorsOf(call: Call, wantedNode: string | undefined = call.flags.node): Validator[] {
  const {
    flags: { tokenFile },
    terminal,
  } = call;
  const isAsked = ({ node }: ControlledPlace): boolean =>
    wantedNode === undefined ? node === undefined || parseNodeId(node)?.role === 'validator' : node === wantedNode;
  const isAddress = wantedNode !== undefined && parseNodeId(wantedNode) === undefined;
  const gateway = isAddress ? undefined : gatewayOf(call);
  const founders = gateway?.validators.filter((node) => node === (wantedNode ?? node)) ?? [];
  if (founders.length > 0) return founders.map((node) => publicValidator(gateway!, node, terminal.interrupted));
  const places = isAddress ? placesIn(wantedNode) : placesInFolder(call, ', or an address with --node').filter(isAsked);
  if (places.length === 0) {
    throw new CommandRefused(`${folderOf(call)} has no ${wantedNode ?? 'validator'} that can be reached from here`);
  }
  return places.map(
    (place) => new ControlledValidator(tokenFile === undefined ? place : { ...place, tokenFile }, terminal.interrupted),
  );
}

export type Standing = { readonly validator: Validator } & (
  | { readonly status: Status }
  | { readonly failure: ChainFailed }
);

/** Asks a validator for its status. A `ChainFailed` is returned as part of the result, and not thrown. */
export async function standingOf(validator: Validator, cancel?: AbortSignal): Promise<Standing> {
  try {
    return { validator, status: await validator.status(cancel) };
  } catch (error) {
    if (error instanceof ChainFailed) return { validator, failure: error };
    throw error;
  }
}

/** The validator that claims the highest final block, of `chain` if that is given. */
export async function furthestOf(
  validators: readonly Validator[],
  chain?: string,
): Promise<{ validator: Validator; status: Status }> {
  const enough = new AbortController();
  const standings = await Promise.all(
    validators.map(async (validator) => {
      const standing = await standingOf(validator, enough.signal);
      if ('status' in standing && standing.status.height > 0) setTimeout(() => enough.abort(), stragglersMs).unref();
      return standing;
    }),
  );
  const answered = standings.filter((one) => 'status' in one).sort((a, b) => b.status.height - a.status.height);
  const [first] = standings;
  if (answered.length === 0 && first !== undefined && 'failure' in first) {
    const { kind, reason, message } = first.failure;
    if (kind === 'notVerified') throw first.failure;
    throw new ChainFailed('unavailable', reason, standings.length === 1 ? message : `no validator answers. ${message}`);
  }
  const best = answered.find(({ status }) => status.chain === (chain ?? status.chain));
  if (best !== undefined) return best;
  const { validator, status } = answered[0]!;
  throw new ChainFailed(
    'notVerified',
    'otherChain',
    `${validator.name} is on the chain ${status.chain}, not on ${chain}`,
  );
}
