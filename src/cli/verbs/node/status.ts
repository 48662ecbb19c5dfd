/**
 * `orrery status`: prints one line for each live node, from its control server, or from its folder where it
 * has ended.
 *
 * Nodes that do not answer are listed on standard error, and the exit code is then that of a failure.
 */
import { parseNodeId } from '../../../kernel/ids.ts';
import { counted, printable, printableJson } from '../../../kernel/text/plain-words.ts';
import { unnamedVersion } from '../../../kernel/verdicts/unnamed-version.ts';
import { ControlClient } from '../../../live/client/control-client.ts';
import { NoAnswer, NodeApiError, TryLater, Unauthorized } from '../../../live/client/errors.ts';
import { machineStatusSchema, type MachineStatus, type NodeStatus } from '../../../live/node/control/answers.ts';
import type { LifeEnded } from '../../../live/node/host/journal-entry.ts';
import { readToken } from '../../../live/service/configuration/secret-file.ts';
import { readControlAddresses, type ControlledPlace } from '../../../live/service/control/control-addresses.ts';
import { endOfNode } from '../../../run/live/ended-node.ts';
import { problemText } from '../../../scenario/problems.ts';
import { CommandRefused } from '../../../terminal/command-refused.ts';
import { exitCodes } from '../../../terminal/exit-codes.ts';
import type { StatusFlags, Surroundings } from '../../../terminal/surroundings.ts';

const timeouts = { timeoutMs: 5_000, waitMsMax: 2_000 };

/** The status of a node that has ended, in the same form as that of the others. */
type EndedNode = {
  readonly node: string;
  readonly role: string;
  readonly phase: LifeEnded['how'];
  readonly words: string;
};

type Answer =
  | { readonly kind: 'status'; readonly status: MachineStatus }
  | { readonly kind: 'ended'; readonly end: EndedNode }
  | { readonly kind: 'none'; readonly words: string };

/** Prints the status of nodes, and returns the exit code. */
export async function status(
  places: readonly string[],
  flags: StatusFlags,
  { terminal }: Surroundings,
): Promise<number> {
  const asked = places.length === 0 ? ['127.0.0.1:7070'] : places;
  const questions = asked.flatMap((place) => {
    const read = readControlAddresses(place);
    if (read.kind === 'refused') throw new CommandRefused(read.words);
    const token = tokenIn(flags.tokenFile ?? read.tokenFile);
    return read.nodes.map((node) => answerOf(node, token));
  });
  const answers = (await Promise.all(questions)).flatMap(byNode);
  for (const answer of answers) {
    if (answer.kind === 'none') terminal.words(answer.words);
    else if (flags.json === true) terminal.result(printableJson(answer.kind === 'status' ? answer.status : answer.end));
    else terminal.result(answer.kind === 'status' ? statusLine(answer.status) : endLine(answer.end));
  }
  return answers.every(isHealthy) ? exitCodes.pass : exitCodes.fail;
}

/** A machine answers for all its nodes. */
const byNode = (answer: Answer): readonly Answer[] =>
  answer.kind === 'status' && answer.status.members !== undefined
    ? answer.status.members.map((member) => ({ kind: 'status', status: member }))
    : [answer];

class StatusClient extends ControlClient {
  override status(): Promise<MachineStatus> {
    return this.request('GET', '/v1/status', machineStatusSchema);
  }
}

/** A node that has finished counts as successful. */
const isHealthy = (answer: Answer): boolean =>
  answer.kind === 'status' || (answer.kind === 'ended' && answer.end.phase === 'finished');

function tokenIn(file: string | undefined): string | undefined {
  if (file === undefined) return undefined;
  const read = readToken(file);
  if (read.kind === 'refused') throw new CommandRefused(problemText(read.problem));
  return read.text;
}

/** The answer of a node, or how it ended where its server is gone. */
async function answerOf(place: ControlledPlace, token: string | undefined): Promise<Answer> {
  const { address, node, data, tokenFile } = place;
  const who = node === undefined ? address : `${node} at ${address}`;
  const none = (words: string): Answer => ({ kind: 'none', words: `${who} ${words}` });
  if (!URL.canParse(address)) return none('has a malformed address');
  try {
    return { kind: 'status', status: await new StatusClient(address, { token, ...timeouts }).status() };
  } catch (error) {
    if (!(error instanceof NodeApiError)) throw error;
    // The folder of one machine has no `keys`, but its nodes name their token.
    const needsToken = token === undefined && (error instanceof Unauthorized || error instanceof TryLater);
    const own = needsToken && tokenFile !== undefined ? readToken(tokenFile) : undefined;
    if (own?.kind === 'read') return answerOf(place, own.text);
    if (error instanceof Unauthorized) return none('requires a token: give its file with --token-file');
    if (error instanceof TryLater) return none(`refused: ${error.words}`);
    if (!(error instanceof NoAnswer)) return none('answers, but is not an Orrery node');
    const end = node === undefined || data === undefined ? undefined : endOfNode(data, node);
    if (end === undefined) return none(`does not answer: ${error.reason}`);
    return {
      kind: 'ended',
      end: { node: node!, role: parseNodeId(node!)?.role ?? '', phase: end.how, words: end.words },
    };
  }
}

/** `client-00  client  finished` */
function endLine({ node, role, phase, words }: EndedNode): string {
  return [node.padEnd(14), role.padEnd(10), words === '' ? phase : `${phase}: ${printable(words)}`].join('  ');
}

/** `worker-03  worker  living (training)  round 3  4 peers  0 inputs waiting  last step 0.3 s ago  Orrery 0.1.1` */
function statusLine({
  node,
  role,
  phase,
  states,
  round,
  waiting,
  peersConnected,
  mailbox,
  lastStep,
  numerics,
  trainsOn,
  orrery = unnamedVersion,
}: NodeStatus): string {
  const ago =
    lastStep === null ? 'no step yet' : `last step ${((Date.now() - Date.parse(lastStep)) / 1_000).toFixed(1)} s ago`;
  const where = states.length === 0 ? phase : `${phase} (${states.join(' ')})`;
  const inputs = `${counted(mailbox, 'input')} waiting`;
  const device = numerics === undefined ? [] : [printable(`numerics ${numerics} on ${trainsOn}`)];
  return [
    node.padEnd(14),
    role.padEnd(10),
    where,
    `round ${round ?? '-'}`,
    counted(peersConnected, 'peer'),
    inputs,
    ago,
    `Orrery ${printable(orrery)}`,
    ...device,
    ...(waiting === undefined ? [] : [printable(waiting)]),
  ].join('  ');
}
