/** The running node of a party, in the folder of `orrery chain init` or of `orrery market join`. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { OperationDefinitions } from '../../../../authoring/actors/define.ts';
import { parseNodeId, type NodeId } from '../../../../kernel/ids.ts';
import { printable } from '../../../../kernel/text/plain-words.ts';
import { ControlClient, type ResultOf } from '../../../../live/client/control-client.ts';
import { Declined, NoAnswer, NodeApiError, Refused, Unauthorized } from '../../../../live/client/errors.ts';
import { readToken } from '../../../../live/service/configuration/secret-file.ts';
import type { ControlledPlace } from '../../../../live/service/control/control-addresses.ts';
import { shellWord } from '../../../../platform/user-shell.ts';
import { problemText } from '../../../../scenario/problems.ts';
import { CommandRefused } from '../../../../terminal/command-refused.ts';
import { folderOf, type Call } from '../../../chain/cli/flags.ts';
import { placesInFolder } from '../../../chain/cli/nodes.ts';
import { ChainFailed } from '../../../chain/cli/outcomes.ts';

export type PartyPlace = ControlledPlace & { readonly node: NodeId };

/** By the reason with which a node declines, what the user can do. */
type Advice = Readonly<Record<string, string>>;

const startingMsMax = 30_000;
const pauseMs = 250;

/** The nodes of these roles in the network's folder, or the one of them that `--party` names. */
export function partyPlacesOf(call: Call, roles: readonly string[]): PartyPlace[] {
  const { party } = call.flags;
  return placesInFolder(call, '')
    .filter((place): place is PartyPlace => roles.includes(parseNodeId(place.node ?? '')?.role ?? ''))
    .filter(({ node }) => party === undefined || node === party);
}

/**
 * Finds the node of one of `roles` that a command is meant for. Throws `CommandRefused` unless there is exactly one.
 */
export function partyPlaceOf(call: Call, roles: readonly string[]): PartyPlace {
  const [place, ...others] = partyPlacesOf(call, roles);
  const folder = folderOf(call);
  if (place === undefined) {
    const wanted = `${roles.join(' or ')} ${printable(call.flags.party ?? '')}`.trim();
    const advice = `name another folder with --net, or make one with \`orrery market join --as ${roles[0]}\``;
    throw new CommandRefused(`${folder} has no ${wanted}: ${advice}`);
  }
  if (others.length === 0) return place;
  const nodes = [place, ...others].map(({ node }) => node).join(', ');
  throw new CommandRefused(`${folder} has ${nodes}: choose one with --party`);
}

/** A client of the user's running node of this role. */
export function partyOf<Operations extends OperationDefinitions>(
  call: Call,
  role: string,
  operations: Operations,
): PartyNode<Operations> {
  return new PartyNode(call, partyPlaceOf(call, [role]), operations);
}

/** For a hint: the command that fetches the model of `job` from the requester that `call` names. */
export function modelCommandOf({ flags: { net, party } }: Call, job: string): string {
  const words = [job, ...(net === undefined ? [] : ['--net', net]), ...(party === undefined ? [] : ['--party', party])];
  return `\`orrery market model ${words.map(shellWord).join(' ')}\``;
}

export class PartyNode<Operations extends OperationDefinitions> {
  readonly place: PartyPlace;
  /** For messages. */
  readonly name: string;
  readonly #call: Call;
  readonly #client: ControlClient<Operations>;
  #isIdentified = false;

  constructor(call: Call, place: PartyPlace, operations: Operations) {
    const tokenFile = call.flags.tokenFile ?? place.tokenFile;
    const token = tokenFile === undefined ? undefined : readToken(tokenFile);
    if (token?.kind === 'refused') throw new CommandRefused(problemText(token.problem));
    this.place = place;
    this.name = `${place.node} at ${place.address}`;
    if (!URL.canParse(place.address)) throw new CommandRefused(`${this.name} has a malformed address`);
    this.#call = call;
    this.#client = new ControlClient(place.address, { token: token?.text, operations });
  }

  /**
   * Waits for a node that declines as `starting`. Throws `CommandRefused` for a wrong token or input, and otherwise
   * `ChainFailed`: `declined`, `unavailable` if nothing was done, or `pending` if something may have been.
   */
  async ask<Name extends keyof Operations & string>(
    name: Name,
    input: Operations[Name]['input']['Type'],
    advice: Advice = {},
  ): Promise<ResultOf<Operations[Name]>> {
    const { terminal } = this.#call;
    const untilMs = terminal.nowMs() + startingMsMax;
    for (;;) {
      try {
        if (!this.#isIdentified) await this.#identify();
        return await this.#client.call(name, input, { signal: terminal.interrupted });
      } catch (error) {
        if (!(error instanceof NodeApiError)) throw error;
        if (!isStarting(error) || terminal.nowMs() >= untilMs) throw this.#failureOf(name, error, advice);
      }
      await sleep(pauseMs);
    }
  }

  /** The nodes of several machines have the same token and the same addresses on loopback. */
  async #identify(): Promise<void> {
    const { node } = await this.#client.status({ signal: this.#call.terminal.interrupted });
    if (node !== this.place.node) {
      const words = `${this.name} does not run here, for ${printable(node)} answers there`;
      throw new ChainFailed('unavailable', 'otherNode', `${words}: repeat the command where it runs`);
    }
    this.#isIdentified = true;
  }

  #failureOf(name: string, error: NodeApiError, advice: Advice): Error {
    const kind = this.#isIdentified && error.mayHaveBeenDone ? 'pending' : 'unavailable';
    if (error instanceof NoAnswer && this.#call.terminal.interrupted.aborted) {
      return new ChainFailed(kind, 'unreachable', `interrupted before ${this.name} answered: repeat the command`);
    }
    if (error instanceof NoAnswer) {
      const how = 'start it with `orrery chain start`, or repeat its `orrery market join`';
      return new ChainFailed(kind, 'unreachable', `${this.name} does not answer (${error.reason}): ${how}`);
    }
    if (isStarting(error)) {
      return new ChainFailed('unavailable', 'starting', `${this.name} has not reached the chain yet: try again`);
    }
    if (!(error instanceof Refused) || error.status === 404) {
      return new ChainFailed('unavailable', 'notParty', `${this.name} does not answer ${name} as this version does`);
    }
    if (error instanceof Unauthorized || error.status === 400 || error.status === 413) {
      return new CommandRefused(`${this.name} refused: ${error.words}`);
    }
    if (!(error instanceof Declined)) return new ChainFailed(kind, 'busy', `${this.name}: ${error.words}`);
    const reason = printable(error.declined ?? 'declined');
    const why = Object.hasOwn(advice, reason) ? `: ${advice[reason]}` : '';
    return new ChainFailed('declined', reason, `${this.name} declined (${reason})${why}`);
  }
}

const isStarting = (error: NodeApiError): boolean => error instanceof Refused && error.declined === 'starting';
