/**
 * The owner of a simulated end. It writes numbered messages to each flow and reads what arrives, by the calls that
 * serve a live owner. The server ends a flow only after the client has, so a client that reads the end knows that both
 * directions are complete.
 */
import type { Value } from '../../kernel/codec.ts';
import { omitKey } from '../../kernel/collections/maps.ts';
import type { PrivateRef } from '../../kernel/vault.ts';
import { digestContents, digestOf } from '../../protocols/tunnels/tunnel/acts.ts';
import { weightOf } from '../../protocols/tunnels/tunnel/delivery.ts';
import { flowName } from './operations.ts';
import type { Session } from './session.ts';
import type { TunnelStep, Ticket } from './step.ts';

type Job = {
  readonly key: number;
  readonly session: string;
  readonly flow: number;
  /** Messages that were handed to the session. */
  readonly written: number;
  readonly writing: 'ready' | 'waiting' | 'ended';
  readonly reading: 'ready' | 'waiting' | 'ended';
};

/** `unfinished` counts the flows of the latest session whose end has not been read. */
export type WorkloadState = { readonly flows: Readonly<Record<string, Job>>; readonly unfinished: number };

const utf8 = new TextEncoder();

export class Workload {
  readonly #step: TunnelStep;

  constructor(step: TunnelStep) {
    this.#step = step;
  }

  get #jobs(): Job[] {
    return Object.values(this.#step.state.workload.flows).sort((a, b) => a.key - b.key || a.flow - b.flow);
  }

  /** Opens the flows of a client's new session. */
  begin(session: Session): void {
    const opened = Array.from({ length: this.#step.options.workload.flows }, () => session.open());
    const flows = opened.filter((flow) => typeof flow === 'number');
    for (const flow of flows) this.adopt(session, flow);
    this.#step.state.workload = { ...this.#step.state.workload, unfinished: flows.length };
  }

  adopt({ state: { key, name } }: Session, flow: number): void {
    this.#put({ key, session: name, flow, written: 0, writing: 'ready', reading: 'ready' });
  }

  /** Writes the next message of each flow that has room for it. */
  tick(): void {
    const { node, options, side, state } = this.#step;
    for (const job of this.#jobs) {
      const name = flowName(job.key, job.flow);
      if (job.writing !== 'ready') continue;
      const session = this.#step.session(job.key);
      if (session?.state.flows[job.flow] === undefined) {
        this.declined(`write ${name}`);
        continue;
      }
      const place = { session: job.session, flow: job.flow, writer: side };
      if (job.written < options.workload.messages) {
        const { bytes } = options.workload;
        const content = utf8.encode(
          `${job.written} ${side} ${job.flow} ${job.session} `.padEnd(bytes, '.').slice(0, bytes),
        );
        node.observe('tunnel-written', { ...place, content: digestOf(content) });
        this.#put({ ...job, written: job.written + 1, writing: 'waiting' });
        session.write(job.flow, { id: `write ${name}`, content, bytes });
      } else if (side === 'client' || job.reading === 'ended') {
        node.observe('tunnel-written', { ...place, content: 'end' });
        this.#put({ ...job, writing: 'ended' });
        session.endFlow(job.flow, `end ${name}`);
      }
    }
    for (const key of Object.keys(state.sessions)) this.#observeHeld(this.#step.session(Number(key))!);
  }

  /** Reads again where a read was answered. */
  proceed(): void {
    const next = (): Job | undefined => this.#jobs.find(({ reading }) => reading === 'ready');
    for (let job = next(); job !== undefined; job = next()) {
      this.#put({ ...job, reading: 'waiting' });
      const session = this.#step.session(job.key);
      const id = `read ${flowName(job.key, job.flow)}`;
      if (session?.state.flows[job.flow] === undefined) this.declined(id);
      else session.read(job.flow, id);
    }
  }

  answered(id: string, result: Value): void {
    const [what, name] = id.split(' ');
    const job = this.#step.state.workload.flows[name!];
    if (job === undefined) return;
    if (what === 'write') this.#put({ ...job, writing: 'ready' });
    if (what !== 'read') return;
    const { contents, ended } = result as { readonly contents: readonly PrivateRef[]; readonly ended: boolean };
    this.#step.node.vault(
      { what: 'digests', session: job.session, flow: job.flow, ended },
      digestContents.call({ contents }),
    );
    this.#put({ ...job, reading: ended ? 'ended' : 'ready' });
  }

  declined(id: string): void {
    const { state } = this.#step;
    state.workload = { ...state.workload, flows: omitKey(state.workload.flows, id.split(' ')[1]!) };
  }

  digested({ session, flow, ended }: Extract<Ticket, { what: 'digests' }>, digests: readonly string[]): void {
    const { node, side, state } = this.#step;
    const writer = side === 'client' ? 'server' : 'client';
    for (const content of ended ? [...digests, 'end'] : digests) {
      node.observe('tunnel-read', { session, flow, writer, content });
    }
    if (!ended || side === 'server') return;
    state.workload = { ...state.workload, unfinished: state.workload.unfinished - 1 };
    if (state.workload.unfinished === 0) node.observe('tunnel-workload-done');
  }

  #observeHeld({ state: { outbox, flows } }: Session): void {
    const unread = Object.values(flows).map((flow) => flow.unread.reduce((sum, { bytes }) => sum + weightOf(bytes), 0));
    const unacknowledged = outbox.pieces.reduce((sum, piece) => sum + (piece.type === 'data' ? piece.bytes : 0), 0);
    const { node, options } = this.#step;
    node.observe('tunnel-held', {
      unacknowledged,
      unacknowledgedMax: options.buffer,
      mostUnread: Math.max(0, ...unread),
    });
  }

  #put(job: Job): void {
    const { state } = this.#step;
    const name = flowName(job.key, job.flow);
    const isOver = job.writing === 'ended' && job.reading === 'ended';
    state.workload = {
      ...state.workload,
      flows: isOver ? omitKey(state.workload.flows, name) : { ...state.workload.flows, [name]: job },
    };
  }
}
