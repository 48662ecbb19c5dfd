/** Reads the state and the blocks of a chain from one validator, and returns only what it has verified. */
import { join } from 'node:path';
import * as Schema from 'effect/Schema';
import type { Value, ValueMap } from '../../../kernel/codec.ts';
import { parseNodeId } from '../../../kernel/ids.ts';
import type { Head } from '../../../protocols/chain/heads.ts';
import { blockDigest, type Block, type Header } from '../../../protocols/chain/ledger/blocks.ts';
import { clockOf, pausesOf } from '../../../protocols/chain/ledger/clock.ts';
import { parametersKey, type Key } from '../../../protocols/chain/ledger/entries.ts';
import { verifyPart, type ProvedPart } from '../../../protocols/chain/ledger/state-tree.ts';
import type { Certificate } from '../../../protocols/chain/simplex/votes.ts';
import { entrySchemaOf } from './entry-schemas.ts';
import { readFile } from './files.ts';
import type { Call } from './flags.ts';
import { gatewayOf } from './gateway.ts';
import type { ModuleView } from './module-view.ts';
import { furthestOf, validatorsOf, type Status, type Validator } from './nodes.ts';
import { ChainFailed, type Shown } from './outcomes.ts';
import { describePauses } from './pauses.ts';
import { notVerified, trustOf, Verifier, type Proved } from './verifier.ts';

/** More than a validator keeps. */
const walkMax = 4_096;

/** The verifier of `--checkpoint`, if that is given. */
export async function ownVerifier({ flags: { checkpoint: file } }: Call): Promise<Verifier | undefined> {
  return file === undefined ? undefined : new Verifier({ ...(await readFile('checkpoint', file)), file });
}

/** The validators that a command asks. Without a verifier of its own, it believes the set that one of them names. */
export interface Sources {
  readonly validators: readonly Validator[];
  readonly own: Verifier | undefined;
}

/**
 * The nodes in a founder's folder, and one whose control server the user names, are the user's own. A stranger's
 * validators belong to others, so a command believes there what the stranger's node believes: the genesis, or the one
 * validator that the owner trusts.
 */
export async function chooseSources(call: Call): Promise<Sources> {
  const { node, checkpoint } = call.flags;
  const isAddress = node !== undefined && parseNodeId(node) === undefined;
  const entrance = isAddress || checkpoint !== undefined ? undefined : gatewayOf(call)?.entrance;
  if (entrance === undefined) return { validators: validatorsOf(call), own: await ownVerifier(call) };

  const { genesis, folder, trusted } = entrance;
  const asked = node ?? trusted;
  const validators = validatorsOf(call, asked);
  if (trusted !== undefined && asked === trusted) return { validators, own: undefined };
  return { validators, own: new Verifier({ ...genesis, file: join(folder, 'genesis.json') }) };
}

/**
 * Takes the validator that claims the highest block, or the next one if it cannot prove that. Without a verifier, the
 * chosen validator names the set itself.
 */
export async function openReader(
  validators: readonly Validator[],
  own: Verifier | undefined,
  chain = own?.anchor.chain,
): Promise<Reader> {
  const { validator, status } = await furthestOf(validators, chain);
  const others = validators.filter((other) => other !== validator);
  try {
    const verifier =
      own ??
      new Verifier({ ...(await validator.ask('chain.checkpoint')), signatures: status.signatures, node: status.node });
    if (others.length > 0) await new Reader(validator, status, verifier).proved(parametersKey);
    return new Reader(validator, status, verifier);
  } catch (error) {
    // An expired checkpoint is proved, and a validator on a fork would not show it.
    if (!(error instanceof ChainFailed) || others.length === 0 || error.reason === 'expired') throw error;
    return openReader(others, own, chain).catch(() => Promise.reject(error));
  }
}

/** Opens a `Reader` at one of the validators that the command's flags select. */
export async function readerOf(call: Call): Promise<Reader> {
  const { validators, own } = await chooseSources(call);
  const { validator, status, verifier } = await openReader(validators, own);
  return new Reader(validator, status, verifier, call.views);
}

export class Reader {
  readonly validator: Validator;
  readonly status: Status;
  readonly verifier: Verifier;
  readonly #views: readonly ModuleView[];
  /** The lowest and the highest block from which entries were read. */
  #heights: readonly [number, number] | undefined;
  /** The header of that highest block. */
  #newest: Header | undefined;

  constructor(validator: Validator, status: Status, verifier: Verifier, views: readonly ModuleView[] = []) {
    this.validator = validator;
    this.status = status;
    this.verifier = verifier;
    this.#views = views;
  }

  get chain(): string {
    return this.verifier.anchor.chain;
  }

  readonly #handoverOf = async (epoch: number): Promise<Head> => {
    try {
      return await this.validator.ask('chain.handover', { epoch });
    } catch (error) {
      if (!(error instanceof ChainFailed && error.kind === 'declined')) throw error;
      throw notVerified(
        'noHandover',
        `${this.validator.name} lacks the handover of epoch ${epoch}: get a newer checkpoint`,
      );
    }
  };

  async proved(key: string): Promise<Proved> {
    const proved = await this.validator.ask('chain.prove', { key });
    if (proved.key !== key) throw notVerified('otherKey', `${this.validator.name} proved another entry than ${key}`);
    this.#checkRecent(proved.header);
    await this.verifier.checkProof(proved, this.#handoverOf);
    this.noteHeight(proved.header);
    return proved;
  }

  /** The parts of the state that begin at `starts`. They are asked for together, so that most are of one block. */
  async parts(starts: readonly string[]): Promise<(ProvedPart & { readonly header: Header })[]> {
    const answers = await Promise.all(starts.map((start) => this.validator.ask('chain.entries', { start })));
    const parts = [];
    for (const [index, answer] of answers.entries()) {
      const { header, certificate } = answer;
      this.#checkRecent(header);
      await this.verifier.checkFinal(header, certificate, this.#handoverOf);
      const part = verifyPart(header.state, starts[index]!, answer);
      if (part === undefined) {
        throw notVerified('badProof', `block ${header.height} has other entries than those that were shown`);
      }
      parts.push({ ...part, header });
    }
    return parts;
  }

  #checkRecent({ height }: Header): void {
    if (height < this.verifier.anchor.height) {
      throw new ChainFailed(
        'unavailable',
        'behind',
        `${this.validator.name} is at block ${height}, behind the checkpoint`,
      );
    }
    // Otherwise a validator could have itself chosen by a high claim, and then show an old nonce.
    if (height < this.status.height) {
      throw new ChainFailed(
        'unavailable',
        'behind',
        `${this.validator.name} claims block ${this.status.height}, and proves ${height}`,
      );
    }
  }

  /** Notes that the result rests on the state of this verified block. */
  noteHeight(header: Header): void {
    const { height } = header;
    const [lowest, highest] = this.#heights ?? [height, height];
    this.#heights = [Math.min(lowest, height), Math.max(highest, height)];
    if (height >= highest) this.#newest = header;
  }

  /** The ledger's clock at the newest block that was read. */
  get clock(): number {
    return clockOf(this.#newest ?? this.status);
  }

  /** The height of the first election after the newest block, unless the chain is paused before it. */
  async nextElection(): Promise<number> {
    const { entry, header } = await this.need(parametersKey);
    return header.height + entry.epochBlocks - (clockOf(header) % entry.epochBlocks);
  }

  /** `entry` is null if it is proved to be absent. */
  async read<Entry extends Value>(key: Key<Entry>): Promise<{ readonly entry: Entry | null; readonly header: Header }> {
    const { value, header } = await this.proved(key);
    return { entry: this.checked(key, value), header };
  }

  /** A proved value, if it has the form of its key. */
  checked<Entry extends Value>(key: Key<Entry>, value: Value): Entry | null {
    if (value === null || Schema.is(entrySchemaOf(key, this.#views))(value)) return value as Entry | null;
    throw notVerified('malformedEntry', `the entry ${key} does not have the form that this Orrery knows`);
  }

  async entry<Entry extends Value>(key: Key<Entry>): Promise<Entry | null> {
    return (await this.read(key)).entry;
  }

  /** An entry that every state has. */
  async need<Entry extends Value>(key: Key<Entry>): Promise<{ readonly entry: Entry; readonly header: Header }> {
    const { entry, header } = await this.read(key);
    if (entry === null) throw notVerified('malformedEntry', `the state has no entry ${key}`);
    return { entry, header };
  }

  /** A block whose body is that of its header, and that is not yet known to be final. */
  async unverifiedBlock(height: number): Promise<{ block: Block; digest: string; certificate: Certificate | null }> {
    const { block, certificate } = await this.validator.ask('chain.block', { height }).catch((error: unknown) => {
      if (error instanceof ChainFailed && error.reason === 'laterActions') {
        return this.validator.ask('chain.anyBlock', { height });
      }
      throw error;
    });
    const digest = blockDigest(block);
    if (digest === null || block.header.height !== height) {
      throw notVerified('badBlock', `the block ${height} that was shown is not whole`);
    }
    return { block, digest, certificate };
  }

  /** A block without a usable certificate is verified through its descendants. */
  async block(height: number): Promise<{ readonly block: Block; readonly digest: string }> {
    const first = await this.unverifiedBlock(height);
    const { anchor } = this.verifier;
    let last = first;
    for (let steps = 0; steps < walkMax; steps += 1) {
      const { header } = last.block;
      if (header.height === anchor.height || (last.certificate !== null && header.epoch >= anchor.set.epoch)) break;
      const child = await this.unverifiedBlock(header.height + 1);
      if (child.block.header.parent !== last.digest) {
        throw notVerified('badBlock', `block ${header.height + 1} has another parent`);
      }
      last = child;
    }
    await this.verifier.checkFinal(last.block.header, last.certificate, this.#handoverOf);
    return first;
  }

  /** Adds to a result which blocks it comes from, and what it was verified against. */
  shown(json: ValueMap, lines: readonly string[]): Shown {
    const { json: verified, words } = trustOf(this.verifier.anchor);
    if (this.#heights === undefined) return { json: { ...json, verified }, lines: [...lines, words] };
    const [lowest, height] = this.#heights;
    const when = lowest === height ? `As of block ${height}.` : `As of blocks ${lowest} to ${height}.`;
    const newest = this.#newest!;
    return {
      json: { ...json, height, ...pausesOf(newest), verified },
      lines: [...lines, ...describePauses(newest), `${when} ${words}`],
    };
  }
}
