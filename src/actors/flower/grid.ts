/** The SuperLink's side towards the ServerApp: it resumes the app with nodes and replies, and stores its messages. */
import { present } from '../../kernel/assert.ts';
import { choose } from '../../kernel/draws.ts';
import { deviceFailed } from '../../kernel/node/tasks.ts';
import { abridged } from '../../kernel/text/plain-words.ts';
import type { Micros } from '../../kernel/time.ts';
import { resumptionsPerPack, type Resumption, type ToldReply } from '../../protocols/flower/history.ts';
import { errorCodes, pullResultOf, type PullResult, type StoredMessage } from '../../protocols/flower/link-state.ts';
import {
  serverTask,
  serverSettingsOf,
  type PythonFailure,
  type ServerInput,
  type ServerResult,
  type Wait,
} from '../../protocols/flower/tasks.ts';
import { promptNode } from './fleet.ts';
import { findNode, listOnline, type LinkStep } from './link-context.ts';
import { advanceRound, closeRound, observePatience, observeResult, observeRules } from './rounds.ts';
import { beginSave, retryTimer, retryAfterUs } from './server-disk.ts';
import { nameTurns, rankReply, sortReplies } from './shared-calls.ts';
import { describeException, observeFailure, type EventOf } from './step.ts';

const summaryLengthMax = 300;
const callsBeforeLeavingMax = 4;
/** A hunt uses one in this many opportunities to let an app count a restarted node twice. */
const doubleCountOdds = 4;

const linkErrors = {
  messageUnavailable: 'the message has expired, or its node is not registered',
  replyUnavailable: 'the reply has expired',
  nodeUnavailable: 'the node is offline',
} as const;

function resultOf(step: LinkStep, message: StoredMessage): PullResult {
  return pullResultOf(message, findNode(step.state, message.instruction.nodeId), step.mono);
}

/** Queues a changed result for Python, where it replaces one that the app has not pulled. */
function queueResult(step: LinkStep, message: StoredMessage, result: PullResult): void {
  if (result === message.told) return;

  const { id, nodeId, round } = message.instruction;
  const queue = (reply: ToldReply): void => step.set({ untold: [...step.state.untold, reply] });
  if (result === 'pending') return queue({ to: id, content: null, withdrawn: true });

  const about = { round, id, node: findNode(step.state, nodeId)?.node ?? '' };
  if (result !== 'reply') {
    const code = errorCodes[result];
    step.observe('flower-replied', { ...about, code, summary: linkErrors[result] });
    return queue({ to: id, content: null, error: { code }, fromLink: true });
  }

  const { content, error, createdUs, ttlUs, summary } = present(message.reply, 'the stored reply');
  const shown = abridged(error?.reason ?? summary, summaryLengthMax);
  step.observe('flower-replied', { ...about, code: error?.code ?? null, summary: shown });
  const rank = error === null && rankReply(step, round, about.node);
  queue({ to: id, content, ...rank, ...(error && { error }), ...(ttlUs !== null && { createdUs, ttlUs }) });
  if (error === null) step.set({ round: { ...step.state.round, replies: step.state.round.replies + 1 } });
}

/** Pulls for an app that waits in `send_and_receive`, so that Python need not run for each reply. */
export function pullAwaited(step: LinkStep, { ids }: Wait): void {
  const awaited = new Set(ids);
  const messages: StoredMessage[] = [];
  for (const message of step.state.messages) {
    const result = awaited.has(message.instruction.id) ? resultOf(step, message) : 'pending';
    if (result === 'pending') messages.push(message);
    else queueResult(step, message, result);
  }
  if (messages.length === step.state.messages.length) return;

  step.set({ messages });
  const isComplete = !messages.some(({ instruction }) => awaited.has(instruction.id));
  if (isComplete) step.observe('flower-collected', { round: step.state.round.number });
}

/** Whether the replies or the change that the app waits for have come. */
export function isWaitOver(step: LinkStep, { ids, onChange }: Wait): boolean {
  const { messages, untold, history } = step.state;
  if (ids.length > 0 && !messages.some(({ instruction }) => ids.includes(instruction.id))) return true;
  if (!onChange) return false;
  if (untold.length > 0 || messages.some((message) => resultOf(step, message) !== message.told)) return true;

  const online = listOnline(step.state).map(({ nodeId }) => nodeId);
  return online.join() !== history.at(-1)?.nodes.join();
}

/**
 * A real app takes time between counting nodes and sampling them, and a simulated one takes none. So nodes that have
 * left just before the app goes on disappear between two of its calls of `get_node_ids`.
 */
function showNodes(step: LinkStep): Pick<Resumption, 'nodes' | 'later'> {
  const nodes = listOnline(step.state).map(({ nodeId }) => nodeId);
  const before = step.state.onlineAtWaking ?? [];
  // Scripts do not poll for nodes.
  if (step.state.options.roster !== undefined || before.every((nodeId) => nodes.includes(nodeId))) return { nodes };

  // Flower's own FedAvg hangs if it has then counted a restarted node twice (docs/guides/package-bugs.md). Nearly
  // every app has that race, so a hunt tries it seldom, and meets the app's own bugs first.
  const names = new Set(before.map((nodeId) => findNode(step.state, nodeId)?.node));
  const hasNodeTwice = names.size < before.length;
  const isSeldomTried = step.state.options.baseline !== undefined && hasNodeTwice;
  if (isSeldomTried && choose(step.dice, 'count a node twice', doubleCountOdds) > 0) return { nodes };

  const afterCalls = choose(step.dice, 'calls before nodes leave', callsBeforeLeavingMax + 1);
  if (afterCalls === 0) return { nodes };

  if (hasNodeTwice) step.set({ wasShownTwice: true });
  return { nodes: before, later: { afterCalls, nodes } };
}

/** Lets the ServerApp run until it next waits. */
export function resumeServer(step: LinkStep, nowUs: Micros): void {
  const messages: StoredMessage[] = [];
  for (const message of step.state.messages) {
    const replyResult = resultOf(step, message);
    queueResult(step, message, replyResult);
    if (replyResult !== 'messageUnavailable') messages.push({ ...message, told: replyResult });
  }

  const unregistered = step.state.nodes.filter(({ status }) => status === 'unregistered').map(({ nodeId }) => nodeId);
  const history = [
    ...step.state.history,
    { nowUs, ...showNodes(step), unregistered, replies: sortReplies(step.state.untold) },
  ];
  step.set({ messages, history, untold: [], wait: null, onlineAtWaking: null });
  callServer(step);
}

/** Asks Python for the last resumption. */
export function callServer(step: LinkStep): void {
  const { options, digest, packs, history, disk } = step.state;
  const input: ServerInput = {
    settings: serverSettingsOf(options),
    after: digest,
    packs,
    history,
    ...(disk && { disk }),
  };
  step.compute(serverTask.name, `step-${packs.length * resumptionsPerPack + history.length}`, input);
}

/** Handles what the ServerApp did. */
export function takeResult(step: LinkStep, event: EventOf<'computed'>): void {
  const result = event.result as ServerResult | PythonFailure;
  if ('failure' in result) {
    observeFailure(step, result);
    return abortServer(step);
  }
  if (result.saves === undefined) return applyResult(step, result);

  step.set({ saving: result });
  beginSave(step);
}

/** Goes on once a save has taken its time. Messages leave only after the last one. */
export function finishSave(step: LinkStep): void {
  const result = present(step.state.saving, 'the result that is being saved');
  const saves = result.saves!.slice(1);
  step.set({ saving: saves.length > 0 ? { ...result, saves } : null });
  if (saves.length > 0) beginSave(step);
  else applyResult(step, result);
}

function applyResult(step: LinkStep, result: ServerResult): void {
  if (result.pack !== undefined) {
    step.set({ packs: [...step.state.packs, result.pack], history: step.state.history.slice(resumptionsPerPack) });
  }

  const pulled = new Set(result.pulled);
  const messages = step.state.messages.filter(({ instruction }) => !pulled.has(instruction.id));
  step.set({ messages, digest: result.at });
  observeResult(step, result);
  observeRules(step, result);
  storePushed(step, result);

  const { wait, end, contents } = result;
  if (wait !== undefined) {
    step.set({ wait });
    const online = listOnline(step.state).length;
    return step.observe('flower-waiting', { place: wait.place, replies: wait.ids.length, online });
  }

  const { exception, files = [] } = present(end, 'the end of a ServerApp that does not wait');
  if (exception === undefined) closeRound(step);
  else step.observe('flower-server-raised', describeException(exception));
  observePatience(step, result);
  const written = files.map(({ path, content }) => ({ path, content: contents[content]!.ref }));
  endServer(step, written);
}

/** Ends the run where the ServerApp could not be resumed. */
export function takeFailure(step: LinkStep, { reason }: EventOf<'computeFailed'>): void {
  // A hunt that may kill the server also draws `compute` for it, which only delays it.
  if (reason === deviceFailed) return step.arm(retryTimer, retryAfterUs);
  step.observe('flower-python-failed', { reason, traceback: [] });
  abortServer(step);
}

/** Ends the run after a failure of Python. */
export function abortServer(step: LinkStep): void {
  endServer(step, []);
}

function endServer(step: LinkStep, files: NonNullable<LinkStep['state']['end']>['files']): void {
  step.set({ end: { files }, wait: null });
  step.observe('flower-ended', { files });
}

function storePushed(step: LinkStep, { pushed, contents, provides }: ServerResult): void {
  const [first] = pushed;
  if (first === undefined) return;

  advanceRound(step, first);
  if (step.state.wasShownTwice === true) step.set({ wasShownTwice: false });
  const { options, history, messages } = step.state;
  const round = step.state.round.number;
  const createdUs = history.at(-1)!.nowUs;
  const turns = nameTurns(step, pushed);
  const stored = pushed.map(({ id, node: nodeId, type, group, reports, ...message }, index): StoredMessage => {
    const { ref: content, summary } = contents[message.content]!;
    const ttlUs = Math.min(message.ttlUs, options.ttl ?? Infinity);
    const instruction = {
      id,
      nodeId,
      type,
      group,
      round,
      createdUs,
      ttlUs,
      content,
      summary,
      ...(turns && { turn: turns[index]! }),
      ...(provides !== undefined && { snapshot: provides }),
    };
    return { instruction, isDelivered: false, reply: null, told: 'pending', ...(reports && { reports }) };
  });
  step.set({ messages: [...messages, ...stored] });

  const { type, summary } = stored[0]!.instruction;
  step.observe('flower-pushed', { round, count: pushed.length, type, summary });
  for (const node of listOnline(step.state)) if (node.pulled === null) promptNode(step, node);
}
