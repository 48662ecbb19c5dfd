/** Peers that run only the part `work`, with real vaults and tasks, over sessions that a test can cut and alter. */
import type { Outcome, PartNode } from '../../../src/actors/peers/part.ts';
import { workPart as part } from '../../../src/actors/peers/work/part.ts';
import { makeValidator } from '../../../src/authoring/protocols/schemas/acceptance.ts';
import { Vault } from '../../../src/crypto/vault.ts';
import { assertInline } from '../../../src/host/frames.ts';
import { assert } from '../../../src/kernel/assert.ts';
import { encode, type Value, type ValueMap } from '../../../src/kernel/codec.ts';
import type { Message, StartInput } from '../../../src/kernel/contract.ts';
import { TaskRefused, type TaskContext } from '../../../src/kernel/node/tasks.ts';
import type { Observation } from '../../../src/kernel/properties.ts';
import { BlobStore } from '../../../src/kernel/storage/blobs.ts';
import { sessionHandle } from '../../../src/kernel/vault.ts';
import { primitivesNode } from '../../../src/platform/primitives.ts';
import { sha256Node } from '../../../src/platform/sha256.ts';
import { randomBytes } from '../random.ts';
import { observed } from '../simulations/observations.ts';

type Node = PartNode<unknown>;
export const session = { link: 'link', id: 'session' };

export class WorkNetwork {
  readonly #store = new BlobStore(sha256Node);
  readonly blobs: TaskContext = { read: (ref) => this.#store.get(ref), write: (bytes) => this.#store.put(bytes) };
  readonly vault = new Vault(part, {
    primitives: primitivesNode,
    blobs: this.blobs,
    random: (bytes) => randomBytes(bytes),
  });
  readonly nodes = new Map<string, Node>();
  readonly disks: Record<string, Record<string, Value>> = {};
  readonly observations: Observation[] = [];
  readonly rejected: string[] = [];
  /** One way, for messages to the node. */
  readonly latencyMs: Record<string, number> = {};
  readonly undialable = new Set<string>();
  readonly fullDisks = new Set<string>();
  /** Undefined drops the message. */
  alter: (message: Message, from: string, to: string) => Message | undefined = (message) => message;
  names: readonly string[];
  now = 0;
  #serial = 0;
  readonly #queue: { at: number; run: () => void }[] = [];
  readonly #connected = new Set<string>();
  readonly #outcomes = new Map<string, Outcome>();
  readonly #invariants = part.protocol.invariants.map((property) => ({ property, state: property.start() }));

  /** The first node is authorised by the `workers`, and not by the other `contacts`. */
  constructor(first: string, workers: readonly string[], contacts: readonly string[] = []) {
    this.names = [first, ...workers, ...contacts];
    this.vault.load([
      {
        handle: sessionHandle(session.link, session.id),
        value: { state: { exporter: randomBytes(32) } },
        keep: 'memory',
      },
    ]);
    for (const name of this.names) this.start(name);
    for (const name of workers) this.ask(name, 'work.authorize', { peer: first });
  }

  kill(name: string): void {
    this.nodes.delete(name);
    for (const [other, node] of this.nodes) {
      if (this.#connected.delete(`${name} ${other}`) && this.#connected.delete(`${other} ${name}`)) {
        part.sessionDown!(node, name, 'closed');
      }
    }
  }

  start(name: string): void {
    this.kill(name);
    const node = this.#nodeOf(name);
    this.nodes.set(name, node);
    part.start!(node, (this.disks[name] ??= {}), []);
  }

  #later(name: string, delay: number, run: (node: Node) => void): void {
    const node = this.nodes.get(name);
    this.#queue.push({
      at: this.now + delay,
      run: () => node !== undefined && this.nodes.get(name) === node && run(node),
    });
    this.#queue.sort((a, b) => a.at - b.at);
  }

  #nodeOf(self: string): Node {
    const contactOf = (name: string) => ({ name, key: sha256Node.hex!(encode(name)), address: name });
    const contacts = () => this.names.filter((name) => name !== self).map(contactOf);
    const isConnected = (peer: string): boolean => this.#connected.has(`${self} ${peer}`);
    const wakes = new Set<number>();
    const methods: Partial<Node> = {
      self,
      incarnation: (this.#serial += 1),
      key: contactOf(self).key,
      state: part.initial({ config: {} } as StartInput),
      arrivedIn: session,
      contacts,
      isConnected,
      encryption: { handshake: 'hardened', mode: 'ratchet' },
      contact: (peer) => contacts().find(({ name }) => name === peer),
      contactByKey: (wanted) => contacts().find(({ key }) => key === wanted),
      session: (peer) => (isConnected(peer) ? session : undefined),
      connect: (peer) =>
        this.#later(self, 1_000, (node) => {
          if (!this.nodes.has(peer) || this.undialable.has(peer)) return part.sessionDown!(node, peer, 'refused');
          this.#connected.add(`${self} ${peer}`).add(`${peer} ${self}`);
          part.sessionUp!(node, peer);
        }),
      send: (peer, sent) => {
        assert(part.protocol.messages.find(({ kind }) => kind === sent.kind)!.accepts(sent), sent.kind);
        assertInline(sent, () => sent.kind);
        const message = this.alter(sent, self, peer);
        if (message) {
          this.#later(peer, 1_000 * (this.latencyMs[peer] ?? 1), (node) =>
            part.on[message.kind]!(node, message as never, self),
          );
        }
      },
      vault: (ticket, ...calls) =>
        this.#later(self, 0, (node) => {
          const event = this.vault.run({ type: 'vault', ticket, calls });
          if (event.type === 'vaultDone') part.vaultDone!(node, ticket as never, event.results);
          else part.vaultRefused!(node, ticket as never, event.reason, event.call);
        }),
      compute: (task, key, input) => this.#later(self, 1_000, (node) => this.#compute(node, task, key, input)),
      save: (key, value, ticket = '') =>
        this.#later(self, 1_000, (node) => {
          assertInline(value, () => `the record ${key}`);
          if (this.fullDisks.has(self)) {
            return part.saveFailed!(node, { type: 'saveFailed', key, ticket, reason: 'diskFull' });
          }
          if (value === null) delete this.disks[self]![key];
          else this.disks[self]![key] = value;
          part.saved!(node, { type: 'saved', key, ticket });
        }),
      wakeAt: (at) => {
        if (!wakes.has(at)) this.#later(self, at - this.now, (node) => part.wake!(node));
        wakes.add(at);
      },
      observe: (kind, data) => this.#observe(observed(this.observations.length, self, kind, data)),
      reject: (reason) => this.rejected.push(reason),
      blame: (_peer, reason) => this.rejected.push(reason),
      answer: (id, result) => this.#outcomes.set(id, { result }),
      decline: (id, reason) => this.#outcomes.set(id, { reason }),
    };
    return Object.defineProperty(methods, 'now', { get: () => this.now }) as Node;
  }

  #compute(node: Node, task: string, key: string, input: Value): void {
    const definition = part.tasks!.find(({ name }) => name === task)!;
    assert(definition.work(input) >= 0, `the work of ${task}`);
    try {
      part.computed!(node, { type: 'computed', task, key, result: definition.run(input, this.blobs) });
    } catch (error) {
      if (!(error instanceof TaskRefused)) throw error;
      part.computeFailed!(node, { type: 'computeFailed', task, key, reason: error.message });
    }
  }

  #observe(observation: Observation): void {
    this.observations.push(observation);
    for (const { property, state } of this.#invariants) {
      if (property.watches.includes(observation.kind)) {
        assert(property.observe(state, observation).holds, property.name);
      }
    }
  }

  /** Advances virtual time, at most until `isDone`. */
  run(seconds: number, isDone: () => boolean = () => false): void {
    const end = this.now + seconds * 1e6;
    while (!isDone() && (this.#queue[0]?.at ?? Infinity) <= end) {
      const { at, run } = this.#queue.shift()!;
      this.now = at;
      run();
    }
    if (!isDone()) this.now = end;
  }

  /** Begins an operation. The returned function waits for its result, and throws the reason if it is declined. */
  begin(name: string, operation: string, input: ValueMap = {}): () => ValueMap {
    const [definition, id] = [part.operations!.find((one) => one.name === operation)!, String((this.#serial += 1))];
    if (!makeValidator(definition.input)(input)) throw new Error('invalid input');
    definition.run(this.nodes.get(name)!, input as never, id);
    return () => {
      this.run(600, () => this.#outcomes.has(id));
      const outcome = this.#outcomes.get(id) ?? { reason: 'never answered' };
      if ('reason' in outcome) throw new Error(outcome.reason);
      assert(makeValidator(definition.result)(outcome.result), `the result of ${operation}`);
      return outcome.result;
    };
  }

  ask(name: string, operation: string, input: ValueMap = {}): ValueMap {
    return this.begin(name, operation, input)();
  }
}
