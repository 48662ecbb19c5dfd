/**
 * A replicated key-value store on Raft, with a log, snapshots and membership changes. Section numbers refer to Ongaro,
 * "Consensus: Bridging Theory and Practice" (2014). docs/guides/kv-store.md hunts it and runs it live.
 */
import { Count, Duration, NodeId, protocol, records, role, Schema, withDefault, type NodeOf } from 'orrery';

const Key = Schema.String.check(Schema.isMaxLength(256));
const Stored = Schema.NullOr(Schema.String);
const Command = Schema.Union([
  Schema.Struct({ type: Schema.Literal('read'), key: Key }),
  Schema.Struct({ type: Schema.Literal('write'), key: Key, value: Stored }),
  Schema.Struct({ type: Schema.Literals(['add', 'remove']), member: NodeId }),
]);
/** A call of a client, and the node at which that client waits. */
const Request = Schema.Struct({ origin: NodeId, call: Schema.String, command: Command });
/** `members` is the group from this entry on. A leader's first entry has no request. */
const Entry = Schema.Struct({
  index: Count,
  term: Count,
  members: Schema.Array(NodeId),
  request: Schema.NullOr(Request),
});
type Request = typeof Request.Type;
type Entry = typeof Entry.Type;

export const replication = protocol('replication', {
  messages: {
    AskVote: { term: Count, lastIndex: Count, lastTerm: Count },
    Vote: { term: Count },
    Append: { term: Count, serial: Count, after: Count, afterTerm: Count, entries: Schema.Array(Entry), commit: Count },
    Snapshot: { term: Count, serial: Count, upTo: Entry, keys: Count, part: Schema.ReadonlyMap(Key, Schema.String) },
    Appended: { term: Count, serial: Count, match: Count },
    Forward: { request: Request },
    Done: { call: Schema.String, result: Stored },
    Refused: { call: Schema.String, reason: Schema.String },
  },
  observations: {
    elected: { term: Count },
    compacted: { index: Count },
    'snapshot-installed': { index: Count },
    'members-changed': { members: Schema.Array(NodeId) },
    'disk-damaged': { records: Count, warning: Schema.String },
  },
});

/** What a leader knows of a member. `awaited` is the serial number of entries under way to it, or 0. */
type Progress = { next: number; match: number; awaited: number };
type Reply = { to: NodeId; term: number; appended: { serial: number; match: number } | null };
type Head = { term: number; votedFor: NodeId | null; snapshotIndex: number };
type RecordKey = `log/${number}` | `data/${string}`;
type Changes = Map<RecordKey, Entry | string | null>;
/** One save, and the replies that wait for it. */
type Batch = { changes: ReadonlyMap<RecordKey, Entry | string | null>; head: Head; owed: readonly Reply[] };

const parts = {
  protocol: replication,
  knows: ['store'] as const,
  options: {
    /** The first so many nodes form the group. The others wait to be added. */
    founders: withDefault(Count, 3),
    electionTimeout: withDefault(Duration, '1s'),
    snapshotEvery: withDefault(Count, 1_000),
    /** Saves each batch to a journal first, from which a torn write is repaired. */
    doubleWrite: Schema.optionalKey(Schema.Boolean),
    /** The planted bug: a leader answers reads from its own data, although it may have been replaced. */
    localReads: withDefault(Schema.Boolean, false),
  },
  state: {
    seat: 'follower' as 'follower' | 'candidate' | 'leader' | 'damaged',
    term: 0,
    votedFor: null as NodeId | null,
    leader: null as NodeId | null,
    votes: new Set<NodeId>(),
    progress: new Map<NodeId, Progress>(),
    serial: 0,
    /** Never empty. Its first entry is committed, and stands for all before it. */
    log: [] as Entry[],
    commit: 0,
    data: new Map<string, string>(),
    snapshot: { index: 0, charactersSince: 0 },
    incoming: { index: 0, data: new Map<string, string>() },
    unsaved: null as Changes | null,
    saving: null as Changes | null,
    owed: [] as Reply[],
    /** A journal that exists is kept up to date, because every start replays it. */
    hasJournal: false,
  },
  disk: {
    head: { term: 0, votedFor: null, snapshotIndex: 0 } as Head,
    log: records<Entry>(),
    data: records<string>(),
    journal: null as Batch | null,
  },
  operations: {
    get: { input: { key: Key }, result: Stored, changes: false },
    put: { input: { key: Key, value: Schema.String }, result: Schema.Null },
    delete: { input: { key: Key }, result: Schema.Null },
    add: { input: { member: NodeId }, result: Schema.Null },
    remove: { input: { member: NodeId }, result: Schema.Null },
  },
};
type Node = NodeOf<typeof parts>;

const batchCharacters = 2 * 1024 * 1024;
const snapshotCharacters = 32 * 1024 * 1024;
const uncommittedMax = 256;

const firstOf = (node: Node): Entry => node.state.log[0]!;
const lastOf = (node: Node): Entry => node.state.log.at(-1)!;
const entryAt = (node: Node, index: number): Entry | undefined => node.state.log[index - firstOf(node).index];
const sizeOf = ({ request }: Entry): number =>
  256 + (request?.command.type === 'write' ? (request.command.value?.length ?? 0) : 0);

// The disk. One atomic save is under way at a time, so a failed or reordered save leaves no hole in the log.

/** The changes that the next save will hold, beside term and vote. */
function unsaved(node: Node): Changes {
  if (node.state.unsaved === null && node.state.saving === null) node.after('0ms', 'save');
  node.draft.unsaved ??= new Map();
  return node.draft.unsaved;
}

function save(node: Node): void {
  const { term, votedFor, snapshot, unsaved: changes, owed } = node.state;
  const batch = { changes: changes!, head: { term, votedFor, snapshotIndex: snapshot.index }, owed };
  if (node.state.hasJournal) node.save('journal', batch);
  else write(node, batch);
  node.set({ saving: changes, unsaved: null, owed: [] });
}

function write(node: Node, { changes, head, owed }: Batch): void {
  const saved = node.save([...changes, ['head', head]]);
  for (const reply of owed) sendReply(reply, saved.thenSend);
}

/** The records of one table after the changes of the journal. */
function replay<Item>(table: ReadonlyMap<string, Item>, prefix: string, changes: Changes): Map<string, Item> {
  const items = new Map(table);
  for (const [key, item] of changes) {
    if (!key.startsWith(prefix)) continue;
    if (item === null) items.delete(key.slice(prefix.length));
    else items.set(key.slice(prefix.length), item as Item);
  }
  return items;
}

/** A vote or an acknowledgement is a promise, so it leaves only when all that it rests on is durable (§3.8). */
function promise(node: Node, to: NodeId, appended: Reply['appended']): void {
  const reply = { to, term: node.state.term, appended };
  if (node.state.unsaved === null && node.state.saving === null) return sendReply(reply, node.send);
  unsaved(node);
  node.draft.owed.push(reply);
}

function sendReply({ to, term, appended }: Reply, send: Node['send']): void {
  if (appended === null) send(to, 'Vote', { term });
  else send(to, 'Appended', { term, ...appended });
}

function append(node: Node, entry: Entry): void {
  node.draft.log.push(entry);
  unsaved(node).set(`log/${entry.index}`, entry);
}

/** Removes the entries from one index up to, and without, another. */
function drop(node: Node, from: number, to: number = Infinity): void {
  const dropped = node.draft.log.splice(from - firstOf(node).index, to - from);
  for (const { index } of dropped) unsaved(node).set(`log/${index}`, null);
}

// Elections (§3.4)

function awaitLeader(node: Node): void {
  node.after(node.options.electionTimeout * (1 + node.random()), 'election');
}

/** Follows a later term. Returns whether a message of this term counts. */
function enterTerm(node: Node, term: number): boolean {
  if (node.state.seat === 'damaged') return false;
  if (term > node.state.term) {
    node.set({ term, seat: 'follower', votedFor: null, leader: null });
    unsaved(node);
  }
  return term === node.state.term;
}

/** Returns whether the sender is the leader. A former leader is told the current term. */
function follow(node: Node, leader: NodeId, term: number): boolean {
  if (term < node.state.term) promise(node, leader, { serial: 0, match: 0 });
  if (!enterTerm(node, term)) return false;
  node.set({ seat: 'follower', leader });
  node.after(node.options.electionTimeout, 'silence');
  awaitLeader(node);
  return true;
}

function campaign(node: Node): void {
  awaitLeader(node);
  const last = lastOf(node);
  // A member may be needed until its removal is committed (§4.2.2).
  const isNeeded = [last, entryAt(node, node.state.commit)!].some(({ members }) => members.includes(node.self));
  if (node.state.seat === 'leader' || !isNeeded) return;
  enterTerm(node, node.state.term + 1);
  node.set({ seat: 'candidate', votedFor: node.self, votes: new Set() });
  promise(node, node.self, null);
}

// Replication (§3.5)

function propose(node: Node, request: Request | null, members: readonly NodeId[]): void {
  const index = lastOf(node).index + 1;
  append(node, { index, term: node.state.term, members, request });
  const { progress } = node.draft;
  for (const member of progress.keys()) if (!members.includes(member)) progress.delete(member);
  for (const member of members) {
    if (!progress.has(member)) progress.set(member, { next: index, match: 0, awaited: 0 });
    if (progress.get(member)!.awaited === 0) replicate(node, member);
  }
}

/** Sends a member what it lacks, or only a heartbeat while something is under way. */
function replicate(node: Node, member: NodeId): void {
  const { seat, term, commit } = node.state;
  const last = lastOf(node);
  if (seat !== 'leader' || !last.members.includes(member)) return;
  node.after(node.options.electionTimeout / 4, `heartbeat/${member}`, member);
  const serial = (node.draft.serial += 1);
  if (member === node.self) return promise(node, member, { serial, match: last.index });
  const progress = node.draft.progress.get(member)!;
  const before = entryAt(node, progress.next - 1) ?? firstOf(node);
  const entries: Entry[] = [];
  if (progress.awaited === 0 && progress.next <= last.index) {
    progress.awaited = serial;
    if (progress.next <= before.index) return sendSnapshot(node, member, serial);
    for (let index = progress.next, size = 0; index <= last.index && size < batchCharacters; index += 1) {
      entries.push(entryAt(node, index)!);
      size += sizeOf(entries.at(-1)!);
    }
  }
  node.send(member, 'Append', { term, serial, after: before.index, afterTerm: before.term, entries, commit });
}

function commitUpTo(node: Node, index: number): void {
  while (node.state.commit < index) {
    const entry = entryAt(node, (node.draft.commit += 1))!;
    node.draft.snapshot.charactersSince += sizeOf(entry);
    if (entry.request !== null) apply(node, entry.request, entry.members);
  }
  const { commit, snapshot } = node.state;
  const isDue = commit - snapshot.index >= node.options.snapshotEvery || snapshot.charactersSince >= snapshotCharacters;
  if (isDue) compact(node);
}

function apply(node: Node, { origin, call, command }: Request, members: readonly NodeId[]): void {
  if (command.type === 'write') {
    if (command.value === null) node.draft.data.delete(command.key);
    else node.draft.data.set(command.key, command.value);
  }
  if (node.state.seat !== 'leader') return;
  if ('member' in command) node.observe('members-changed', { members });
  const result = command.type === 'read' ? (node.state.data.get(command.key) ?? null) : null;
  node.send(origin, 'Done', { call, result });
}

// Snapshots (§5.1)

/** Saves the keys that changed since the last snapshot. Their entries stay until the next one, for members that lag. */
function compact(node: Node): void {
  const { commit, snapshot, data } = node.state;
  for (let index = snapshot.index + 1; index <= commit; index += 1) {
    const command = entryAt(node, index)!.request?.command;
    if (command?.type === 'write') unsaved(node).set(`data/${command.key}`, data.get(command.key) ?? null);
  }
  drop(node, firstOf(node).index, snapshot.index);
  node.set({ snapshot: { index: commit, charactersSince: 0 } });
  node.observe('compacted', { index: commit });
}

function sendSnapshot(node: Node, member: NodeId, serial: number): void {
  const { term, commit, data } = node.state;
  const upTo = { ...entryAt(node, commit)!, request: null };
  const pieces = [new Map<string, string>()];
  let size = 0;
  for (const [key, value] of data) {
    if (size >= pieces.length * batchCharacters) pieces.push(new Map());
    pieces.at(-1)!.set(key, value);
    size += key.length + value.length;
  }
  for (const part of pieces) node.send(member, 'Snapshot', { term, serial, upTo, keys: data.size, part });
}

function install(node: Node, upTo: Entry, data: ReadonlyMap<string, string>): void {
  for (const key of node.state.data.keys()) unsaved(node).set(`data/${key}`, null);
  for (const [key, value] of data) unsaved(node).set(`data/${key}`, value);
  drop(node, firstOf(node).index);
  append(node, upTo);
  const { index } = upTo;
  node.set({ data, commit: index, snapshot: { index, charactersSince: 0 }, incoming: { index: 0, data: new Map() } });
  node.observe('snapshot-installed', { index });
}

// Clients (§6) and membership (§4.1)

/** Any node takes a call. It is forwarded once and never repeated, so it takes effect at most once. */
function forward(node: Node, call: string, command: Request['command']): void {
  if (node.state.leader === null) return node.decline(call, 'noLeader');
  node.send(node.state.leader, 'Forward', { request: { origin: node.self, call, command } });
  node.after(5 * node.options.electionTimeout, `expire/${call}`, call);
}

/** Why the leader does not append a command; undefined if it does. */
function refusalOf(node: Node, command: Request['command']): string | undefined {
  const [last, committed] = [lastOf(node), entryAt(node, node.state.commit)!];
  if (last.index - committed.index >= uncommittedMax) return 'busy';
  if (!('member' in command)) return undefined;
  if (!node.known.store.includes(command.member)) return 'unknownNode';
  if (membersAfter(last, command).length === 0) return 'lastMember';
  // One change at a time, and only after a commit in this term: otherwise two majorities may not overlap.
  const isSettled = committed.term === node.state.term && committed.members.length === last.members.length;
  return isSettled ? undefined : 'busy';
}

function membersAfter({ members }: Entry, command: Request['command']): readonly NodeId[] {
  if (command.type === 'add') return [...new Set([...members, command.member])];
  return command.type === 'remove' ? members.filter((member) => member !== command.member) : members;
}

export const store = role('store', {
  ...parts,
  labels: { leader: ({ seat }) => seat === 'leader' },
  start(node, disk, damaged) {
    const { journal } = disk;
    const { head } = journal ?? disk;
    const { term, votedFor, snapshotIndex: index } = head;
    const changes: Changes = new Map(journal?.changes);
    const log = [...replay(disk.log, 'log/', changes).values()].sort((a, b) => a.index - b.index);
    const data = replay(disk.data, 'data/', changes);
    const hasJournal = journal !== null || node.options.doubleWrite === true;
    node.set({ term, votedFor, data, log, commit: index, snapshot: { index, charactersSince: 0 }, hasJournal });

    // A torn write damages either the journal, on which no promise rests, or the records that the journal repeats.
    const repairable = new Set<string>(journal === null ? ['journal'] : ['head', ...changes.keys()]);
    if (damaged.some((key) => !repairable.has(key))) {
      // It may have forgotten a promise.
      node.set({ seat: 'damaged', term: 0 });
      const warning = `${node.self} has damaged records and takes no part any more: remove it, and add another node`;
      return node.observe('disk-damaged', { records: damaged.length, warning });
    }
    if (journal !== null) {
      node.set({ saving: changes });
      write(node, { changes, head, owed: [] });
    }

    const members = node.known.store.slice(0, node.options.founders);
    if (log.length === 0) append(node, { index: 0, term: 0, members, request: null });
    awaitLeader(node);
  },
  serve: {
    get: ({ key }, node) => forward(node, node.call, { type: 'read', key }),
    put: ({ key, value }, node) => forward(node, node.call, { type: 'write', key, value }),
    delete: ({ key }, node) => forward(node, node.call, { type: 'write', key, value: null }),
    add: ({ member }, node) => forward(node, node.call, { type: 'add', member }),
    remove: ({ member }, node) => forward(node, node.call, { type: 'remove', member }),
  },
  timers: {
    save,
    rewrite: (node, head: Head) => write(node, { changes: node.state.saving!, head, owed: [] }),
    election: campaign,
    heartbeat: replicate,
    silence: (node) => node.set({ leader: null }),
    expire: (node, call: string) => node.abandon(call),
  },
  on: {
    AskVote({ term, lastIndex, lastTerm }, node) {
      // While a leader is heard, a removed member cannot start a new term (§4.2.3).
      if (node.state.leader !== null || !enterTerm(node, term)) return;
      const last = lastOf(node);
      const isBehind = lastTerm < last.term || (lastTerm === last.term && lastIndex < last.index);
      if (isBehind || node.state.votedFor !== null) return;
      node.set({ votedFor: node.from });
      unsaved(node);
      promise(node, node.from, null);
      awaitLeader(node);
    },
    Vote({ term }, node) {
      if (!enterTerm(node, term) || node.state.seat !== 'candidate') return;
      const votes = node.draft.votes.add(node.from);
      const { members, index: lastIndex, term: lastTerm } = lastOf(node);
      // Its own vote comes once its term and log are durable. Only then may it ask with them.
      if (node.from === node.self) node.send(members, 'AskVote', { term, lastIndex, lastTerm });
      if (2 * members.filter((member) => votes.has(member)).length <= members.length) return;
      node.set({ seat: 'leader', leader: node.self, progress: new Map() });
      node.observe('elected', { term });
      propose(node, null, members);
    },
    Append({ term, serial, after, afterTerm, entries, commit }, node) {
      if (!follow(node, node.from, term)) return;
      // What is committed matches every leader's log, so the leader goes on from there.
      if (entryAt(node, after)?.term !== afterTerm) {
        return promise(node, node.from, { serial, match: node.state.commit });
      }
      for (const entry of entries) {
        if (entryAt(node, entry.index)?.term === entry.term) continue;
        drop(node, entry.index);
        append(node, entry);
      }
      const match = after + entries.length;
      promise(node, node.from, { serial, match });
      commitUpTo(node, Math.min(commit, match));
    },
    Snapshot({ term, serial, upTo, keys, part }, node) {
      if (!follow(node, node.from, term)) return;
      if (upTo.index > node.state.commit && entryAt(node, upTo.index)?.term !== upTo.term) {
        if (node.state.incoming.index !== upTo.index) node.set({ incoming: { index: upTo.index, data: new Map() } });
        for (const [key, value] of part) node.draft.incoming.data.set(key, value);
        if (node.state.incoming.data.size < keys) return;
        install(node, upTo, node.state.incoming.data);
      }
      promise(node, node.from, { serial, match: upTo.index });
    },
    Appended({ term, serial, match }, node) {
      if (!enterTerm(node, term) || node.state.seat !== 'leader') return;
      const known = node.state.progress.get(node.from);
      if (known === undefined || serial < known.awaited) return;
      const best = Math.max(known.match, match);
      const progress = node.draft.progress.set(node.from, { next: best + 1, match: best, awaited: 0 });
      const { members, index } = lastOf(node);
      const matches = members.map((member) => progress.get(member)!.match).sort((a, b) => b - a);
      const agreed = matches[Math.floor(members.length / 2)]!;
      // A majority commits only an entry of the current term (§3.6.2).
      if (entryAt(node, agreed)?.term === term) commitUpTo(node, agreed);
      if (best < index && node.from !== node.self) replicate(node, node.from);
      const isRemoved = ![...members, ...entryAt(node, node.state.commit)!.members].includes(node.self);
      if (isRemoved) node.set({ seat: 'follower', leader: null });
    },
    Forward({ request }, node) {
      const { origin, call, command } = request;
      const reason = node.state.seat === 'leader' ? refusalOf(node, command) : 'noLeader';
      if (reason !== undefined) node.send(origin, 'Refused', { call, reason });
      else if (command.type === 'read' && node.options.localReads) apply(node, request, []);
      else propose(node, request, membersAfter(lastOf(node), command));
    },
    Done({ call, result }, node) {
      node.cancel(`expire/${call}`);
      node.answer(call, result);
    },
    Refused({ call, reason }, node) {
      node.cancel(`expire/${call}`);
      node.decline(call, reason);
    },
    saved({ key, value }, node) {
      if (key === 'journal') write(node, value as Batch);
      if (key !== 'head') return;
      node.set({ saving: null });
      if (node.state.unsaved !== null) save(node);
    },
    saveFailed({ key, value }, node) {
      if (key !== 'head' && key !== 'journal') return;
      // The journal may be the only whole copy, so it stays until its batch is written.
      if (key === 'head' && node.state.hasJournal) return node.after('200ms', 'rewrite', value as Head);
      node.set({ unsaved: new Map([...node.state.saving!, ...(node.state.unsaved ?? [])]), saving: null });
      node.after('200ms', 'save');
    },
  },
});
