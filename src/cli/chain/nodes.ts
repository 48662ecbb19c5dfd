/** The validators that a verb asks: where their control servers are, and their answers after a check of their form. */
import { existsSync } from 'node:fs';
import * as Schema from 'effect/Schema';
import type { ValueMap } from '../../kernel/codec.ts';
import { parseNodeId } from '../../kernel/ids.ts';
import { printable } from '../../kernel/plain-words.ts';
import { operationsPath } from '../../node/control/answers.ts';
import { jsonToValue, valueToJson } from '../../platform/json-value.ts';
import { acceptanceOf } from '../../protocols/acceptance.ts';
import { CheckpointSchema, HeadSchema } from '../../protocols/chain/heads.ts';
import { chainOperations } from '../../protocols/chain/operations.ts';
import type { OperationResults } from '../../protocols/chain/operations.ts';
import { CountSchema, DigestSchema, NodeIdSchema } from '../../protocols/define.ts';
import { BlockSchema } from '../../protocols/ledger/blocks.ts';
import { schemeNames } from '../../protocols/simplex/signatures.ts';
import { CertificateSchema, SignatureSchema, VoteKeySchema } from '../../protocols/simplex/votes.ts';
import { problemText } from '../../scenario/problems.ts';
import { readControlAddresses } from '../../service/control-addresses.ts';
import type { ControlledPlace } from '../../service/control-addresses.ts';
import { askControl } from '../../service/control-client.ts';
import { readToken } from '../../service/secret-file.ts';
import { CommandRefused } from '../command-refused.ts';
import { provedFields } from './files.ts';
import { folderOf } from './flags.ts';
import type { Call } from './flags.ts';
import { ChainFailed } from './outcomes.ts';

type Name = keyof OperationResults;
export type Status = OperationResults['chain.status'];

const Word = Schema.String.check(Schema.isPattern(/^[A-Za-z]{1,64}$/u));
const isWord = Schema.is(Word);

const resultFields: Readonly<Record<Name, Schema.Struct.Fields>> = {
  'chain.status': {
    node: NodeIdSchema, chain: DigestSchema, signatures: Schema.Literals(schemeNames), standing: Word, height: CountSchema,
    digest: DigestSchema, epoch: CountSchema, view: CountSchema, leader: NodeIdSchema, validators: CountSchema,
    oldestBlock: Schema.NullOr(CountSchema), mempool: CountSchema,
  },
  'chain.block': { block: BlockSchema, certificate: Schema.NullOr(CertificateSchema) },
  'chain.prove': provedFields,
  'chain.checkpoint': CheckpointSchema.fields,
  'chain.handover': HeadSchema.fields,
  'chain.submit': { id: DigestSchema },
  'chain.trust': { height: CountSchema },
  'chain.possession': { node: NodeIdSchema, key: VoteKeySchema, proof: SignatureSchema },
};

/** The declared fields of a result; a later version of a node may send more. Undefined if one is malformed. */
function resultIn(name: Name, given: unknown): unknown {
  if (typeof given !== 'object' || given === null) return undefined;
  const result = Object.fromEntries(Object.keys(resultFields[name]).map((field) => [field, (given as ValueMap)[field]]));
  const isComplete = !Object.values(result).includes(undefined);
  return isComplete && acceptanceOf(Schema.Struct(resultFields[name]), 'refused')(result) ? result : undefined;
}

/** Longer than a control server waits for its actor. */
const answerTimeoutMs = 12_000;
const statusTimeoutMs = 5_000;
/** How long the choice of a node waits for the others, once one has answered. */
const stragglersMs = 300;

export class Validator {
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
  async ask<Asked extends Name>(name: Asked, input: ValueMap = {}, cancel?: AbortSignal): Promise<OperationResults[Asked]> {
    const { changes } = chainOperations[name];
    const signal = cancel === undefined ? this.#signal : AbortSignal.any([this.#signal, cancel]);
    // A read shows the token only to a server that asks for it.
    let answer = await this.#post(name, input, changes, signal);
    if (answer.code === 401 && !changes) answer = await this.#post(name, input, true, signal);
    const { result, declined, message } = (jsonToValue(answer.text) ?? {}) as ValueMap;
    const said = typeof message === 'string' ? printable(message.slice(0, 300)) : `it answered with status ${answer.code}`;
    if (answer.code === 401) throw new CommandRefused(`${this.name} refused: ${said}. Give the token's file with --token-file`);
    if (answer.code === 409 && isWord(declined)) {
      if (declined === 'starting') throw new ChainFailed('unavailable', declined, `${this.name} is starting`);
      if (declined === 'noFinalBlock') throw new ChainFailed('unavailable', declined, `${this.name} has no final block yet`);
      throw new ChainFailed('declined', declined, `${this.name} declined: ${declined}`);
    }
    if (answer.code === 503 || answer.code === 504) throw new ChainFailed('unavailable', 'busy', `${this.name} is not ready: ${said}`);
    const checked = answer.code === 200 ? resultIn(name, result) : undefined;
    if (checked !== undefined) return checked as OperationResults[Asked];
    throw new ChainFailed('unavailable', 'notValidator', `${this.name} does not answer ${name} as a validator of this version does`);
  }

  async #post(name: Name, input: ValueMap, withToken: boolean, signal: AbortSignal): ReturnType<typeof askControl> {
    const { address, tokenFile } = this.#place;
    const token = withToken && tokenFile !== undefined ? readToken(tokenFile) : undefined;
    if (token?.kind === 'refused') throw new CommandRefused(problemText(token.problem));
    const timeoutMs = name === 'chain.status' ? statusTimeoutMs : answerTimeoutMs;
    try {
      return await askControl(new URL(operationsPath + name, address), { token: token?.text, body: valueToJson(input), timeoutMs, signal });
    } catch (error) {
      const { code, message } = error as NodeJS.ErrnoException;
      throw new ChainFailed('unavailable', 'unreachable', `${this.name} does not answer: ${code ?? message}`);
    }
  }

  /** The nodes of several machines have the same addresses on loopback, so the name is checked. */
  async status(cancel?: AbortSignal): Promise<Status> {
    const status = await this.ask('chain.status', {}, cancel);
    if (status.node === (this.#place.node ?? status.node)) return status;
    throw new ChainFailed('unavailable', 'otherNode', `${this.name} is not on this machine: ${status.node} answers there`);
  }
}

export function placesIn(place: string): ControlledPlace[] {
  const read = readControlAddresses(place);
  if (read.kind === 'refused') throw new CommandRefused(read.words);
  return read.nodes.map((one) => (read.tokenFile === undefined ? one : { tokenFile: read.tokenFile, ...one }));
}

export function placesInFolder(call: Call, otherwise: string): ControlledPlace[] {
  const folder = folderOf(call);
  if (!existsSync(folder)) throw new CommandRefused(`the folder ${folder} does not exist: name a network's folder with --net${otherwise}`);
  const deploy = `orrery deploy ${folder}/chain.yaml --target systemd --out ${folder}`;
  if (existsSync(`${folder}/chain.yaml`) && !existsSync(`${folder}/README.txt`)) throw new CommandRefused(`first run \`${deploy}\``);
  return placesIn(folder);
}

/** The validators of the network's folder, or the one that `only` names by its id or address. */
export function validatorsOf(call: Call, only: string | undefined = call.flags.node): Validator[] {
  const { flags: { tokenFile }, terminal } = call;
  const isAsked = ({ node }: ControlledPlace): boolean =>
    (only === undefined ? node === undefined || parseNodeId(node)?.role === 'validator' : node === only);
  const places = only !== undefined && parseNodeId(only) === undefined ? placesIn(only)
    : placesInFolder(call, ', or an address with --node').filter(isAsked);
  if (places.length === 0) throw new CommandRefused(`${folderOf(call)} has no ${only ?? 'validator'} that can be reached from here`);
  return places.map((place) => new Validator(tokenFile === undefined ? place : { ...place, tokenFile }, terminal.interrupted));
}

export type Standing = { readonly validator: Validator } & ({ readonly status: Status } | { readonly failure: ChainFailed });

export async function standingOf(validator: Validator, cancel?: AbortSignal): Promise<Standing> {
  try {
    return { validator, status: await validator.status(cancel) };
  } catch (error) {
    if (error instanceof ChainFailed) return { validator, failure: error };
    throw error;
  }
}

/** The validator that claims the highest final block, of `chain` if that is given. */
export async function furthestOf(validators: readonly Validator[], chain?: string): Promise<{ validator: Validator; status: Status }> {
  const enough = new AbortController();
  const standings = await Promise.all(validators.map(async (validator) => {
    const standing = await standingOf(validator, enough.signal);
    if ('status' in standing && standing.status.height > 0) setTimeout(() => enough.abort(), stragglersMs).unref();
    return standing;
  }));
  const answered = standings.filter((one) => 'status' in one).sort((a, b) => b.status.height - a.status.height);
  const [first] = standings;
  if (answered.length === 0 && first !== undefined && 'failure' in first) {
    const { reason, message } = first.failure;
    throw new ChainFailed('unavailable', reason, standings.length === 1 ? message : `no validator answers. ${message}`);
  }
  const best = answered.find(({ status }) => status.chain === (chain ?? status.chain));
  if (best !== undefined) return best;
  const { validator, status } = answered[0]!;
  throw new ChainFailed('notVerified', 'otherChain', `${validator.name} is on the chain ${status.chain}, not on ${chain}`);
}
