/** How a command reaches the validators of an open chain from a stranger's folder: over libp2p, with no token. */
import { existsSync } from 'node:fs';
import { join, resolve } from 'node:path';
import type { OperationOutcome } from '../../../host/operations.ts';
import type { ValueMap } from '../../../kernel/codec.ts';
import { isStrangerId, parseNodeId, type NodeId } from '../../../kernel/ids.ts';
import { isRecord } from '../../../kernel/values/rich-values.ts';
import type { Visit, VisitOptions } from '../../../live/node/open/visit.ts';
import { readTextFile } from '../../../platform/text-file.ts';
import { openingOfLedger } from '../../../protocols/chain/ledger/opening.ts';
import { problemText, type Problem } from '../../../scenario/problems.ts';
import { parseSource, plainValue } from '../../../scenario/text/source.ts';
import { CommandRefused } from '../../../terminal/command-refused.ts';
import type { Terminal } from '../../../terminal/terminal.ts';
import { parseFile, type Files } from './files.ts';
import { folderOf, type Call } from './flags.ts';
import { foundersOf, type OpenNetwork } from './open-genesis.ts';
import { ChainFailed, closeAfterVerb } from './outcomes.ts';

export type OpenGenesis = Files['checkpoint'] & { readonly network: OpenNetwork };

/** Throws `CommandRefused` unless a checkpoint is the genesis of a chain that admits strangers. */
export function asOpenGenesis(genesis: Files['checkpoint'], file: string): OpenGenesis {
  const { network } = genesis;
  if (network !== undefined && openingOfLedger(network.ledger) !== undefined) return { ...genesis, network };
  const advice = 'ask its founder for the genesis.json of a chain with `ledger.open: true`';
  throw new CommandRefused(`${file} is a checkpoint, but admits no strangers: ${advice}`);
}

/** The keys of a node's configuration, unchecked. */
export function nodeWordsIn(file: string): ValueMap {
  const parsed = parseSource(readTextFile(file), file);
  if (parsed.kind === 'broken') throw new CommandRefused(problemText(parsed.problem));
  const words = plainValue(parsed.root);
  if (isRecord(words)) return words as ValueMap;
  throw new CommandRefused(`${file} is no configuration of a node: restore it`);
}

/** The strings under a key that holds one value or a list. */
export const textsAt = (words: ValueMap, key: string): string[] =>
  [words[key]].flat().filter((one) => typeof one === 'string');

export interface Entrance {
  readonly genesis: OpenGenesis;
  readonly addresses: readonly string[];
  /** The stranger's folder, which need not exist yet. */
  readonly folder: string;
  /** The validator whose word the owner takes for a checkpoint, by `market join --trust`. */
  readonly trusted: string | undefined;
}

export class Gateway {
  readonly chain: string;
  readonly validators: readonly NodeId[];
  readonly entrance: Entrance;
  readonly #terminal: Terminal;
  #visit: Promise<Visit> | undefined;

  constructor(entrance: Entrance, terminal: Terminal) {
    const { chain, network } = entrance.genesis;
    this.chain = chain;
    this.validators = network.founders.map(({ id }) => id).filter((id) => parseNodeId(id)?.role === 'validator');
    this.entrance = entrance;
    this.#terminal = terminal;
    closeAfterVerb(terminal, () => this.#close());
  }

  /** Throws `ChainFailed`. */
  async call(node: NodeId, name: string, input: ValueMap, signal: AbortSignal): Promise<OperationOutcome> {
    const { VisitFailed } = await import('../../../live/node/open/visit.ts');
    try {
      this.#visit ??= this.#open().catch((error: unknown) => {
        this.#visit = undefined;
        throw error;
      });
      return await (await this.#visit).call(node, name, input, signal);
    } catch (error) {
      if (!(error instanceof VisitFailed)) throw error;
      if (error.reason === 'unreachable') throw new ChainFailed('unavailable', error.reason, error.message);
      throw new ChainFailed('notVerified', 'otherChain', `${error.message} and the genesis`);
    }
  }

  async #open(): Promise<Visit> {
    const { openVisit } = await import('../../../live/node/open/visit.ts');
    const { genesis, addresses, folder } = this.entrance;
    return openVisit({
      ...(await this.#route()),
      opening: openingOfLedger(genesis.network.ledger)!,
      founders: foundersOf(genesis.network),
      addresses,
      folder: join(folder, 'data'),
      signal: this.#terminal.interrupted,
    });
  }

  /** A command goes through the proxy of its node, and has the key of its private network. */
  async #route(): Promise<Pick<VisitOptions, 'proxy' | 'networkKey'>> {
    const { readNodeConfiguration } = await import('../../../live/service/configuration/node-configuration.ts');
    const { transportOptionsOf } = await import('../../../live/service/start/load-node.ts');
    const file = join(this.entrance.folder, 'node.yaml');
    const source = existsSync(file) ? { file, flags: {} } : { flags: { id: 'visitor-00', roster: 'roster.json' } };
    const read = await readNodeConfiguration({ ...source, environment: this.#terminal.environment, hostname: '' });
    if (read.kind === 'refused') throw new CommandRefused(problemText(read.problems[0]!));
    const problems: Problem[] = [];
    const { proxy, networkKey } = transportOptionsOf(read.configuration, problems);
    if (problems[0] !== undefined) throw new CommandRefused(problemText(problems[0]));
    return { ...(proxy && { proxy }), ...(networkKey && { networkKey }) };
  }

  async #close(): Promise<void> {
    const visit = this.#visit;
    this.#visit = undefined;
    const [opened] = await Promise.allSettled([visit]);
    if (opened.status === 'fulfilled') await opened.value?.close();
  }
}

/** The readers of one command share their connections. */
const gateways = new WeakMap<Terminal, Map<string, Gateway>>();

/** The command reaches the folder's chain by this entrance from now on. */
export function enter(entrance: Entrance, terminal: Terminal): Gateway {
  const gateway = new Gateway(entrance, terminal);
  const byFolder = gateways.get(terminal) ?? new Map<string, Gateway>();
  gateways.set(terminal, byFolder.set(resolve(entrance.folder), gateway));
  closeAfterVerb(terminal, async () => void gateways.delete(terminal));
  return gateway;
}

/** Returns the gateway of a stranger's network folder, or undefined if the folder is not a stranger's. */
export function gatewayOf(call: Call): Gateway | undefined {
  const folder = folderOf(call);
  const known = gateways.get(call.terminal)?.get(resolve(folder));
  const file = join(folder, 'genesis.json');
  const configuration = join(folder, 'node.yaml');
  if (known !== undefined || !existsSync(file) || !existsSync(configuration)) return known;
  const words = nodeWordsIn(configuration);
  if (!isStrangerId(String(words['id']))) return undefined;
  const genesis = asOpenGenesis(parseFile('checkpoint', file, readTextFile(file)), file);
  const trusting = textsAt(words, 'set').findLast((setting) => setting.startsWith('chain.checkpointFrom='));
  const trusted = trusting?.split('=')[1];
  return enter({ genesis, addresses: textsAt(words, 'bootstrap'), folder, trusted }, call.terminal);
}
