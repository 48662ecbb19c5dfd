/** The process of a PostgreSQL node. Like the postmaster, it listens, and starts the database again after a PANIC. */
import { InvariantViolation } from '../../kernel/assert.ts';
import type { Micros } from '../../kernel/time.ts';
import type { Connection } from '../machine/connection.ts';
import type { Machine } from '../machine/machine.ts';
import type { StockServer } from '../program.ts';
import { exitKind } from '../protocol.ts';
import { BackendExit } from './backend.ts';
import { ChangeFile } from './change-file.ts';
import { Client } from './client.ts';
import { Database, type Prepared, type World } from './database.ts';
import { Scheduler } from './scheduler.ts';
import { Unsupported } from './unsupported.ts';

const port = 5432;
/** PostgreSQL's default of `max_connections`. */
const connectionsMax = 100;
const restartAfterUs = 1_000_000;

export class PostgresServer implements StockServer {
  hasEnded = false;
  readonly #machine: Machine;
  readonly #prepared: Prepared;
  #file: ChangeFile | undefined;
  /** Undefined while the database is down. */
  #scheduler: Scheduler | undefined;
  #startUs: Micros = 0;
  /** The free room with which a start has failed. Starts are costly, so the next one waits for more. */
  #tooFewBytes = 0;
  #nextProcessId = 100;

  constructor(machine: Machine, prepared: Prepared) {
    this.#machine = machine;
    this.#prepared = prepared;
  }

  get openHandles(): number {
    return this.#scheduler === undefined ? 0 : 1 + this.#scheduler.clients.length;
  }

  run(): Micros {
    const { clock, identity } = this.#machine;
    this.#machine.poll();
    if (this.hasEnded) return Infinity;
    if (clock.monoUs < this.#startUs) return this.#startUs;

    try {
      this.#scheduler ??= this.#start();
      return this.#scheduler.run();
    } catch (error) {
      if (error instanceof BackendExit) return this.#goDown(error);
      if (!(error instanceof Unsupported)) throw error;
      const message = `Orrery does not simulate ${error.message} on a PostgreSQL node: ${error.advice}`;
      throw new InvariantViolation(message, { node: identity.self });
    }
  }

  #print(line: string): void {
    this.#machine.stderr.write(Buffer.from(`${line}\n`));
  }

  #start(): Scheduler {
    const machine = this.#machine;
    const world: World = {
      advise: (text) => machine.advise(text),
      wallUs: () => machine.clock.stampWallUs(),
      randomBytes: (count) => machine.random('postgres').bytes(count),
      print: (line) => this.#print(line),
    };

    const { freeBytes } = machine.drive.volume;
    machine.drive.reportFull();
    if (freeBytes <= this.#tooFewBytes) throw new BackendExit('could not start: No space left on device');

    this.#tooFewBytes = freeBytes;
    this.#file = new ChangeFile(machine);
    const database = new Database(world, this.#prepared, this.#file);
    this.#tooFewBytes = 0;
    const scheduler = new Scheduler(machine, database);

    const host = { parameters: database.backend.parameters, note: (line: string) => machine.note(line) };
    const accept = (connection: Connection): void => {
      const client = new Client(connection, this.#nextProcessId++, host);
      client.isSurplus = scheduler.clients.length >= connectionsMax;
      scheduler.add(client);
    };
    machine.tcp.ports.add({ address: '::', port, accept });
    this.#print('database system is ready to accept connections');
    return scheduler;
  }

  /** Ends all connections, and gives the time of the next start. */
  #goDown({ message, replies }: BackendExit): Micros {
    this.#print(`database system is down: ${message}`);
    this.#scheduler?.running?.send(replies.slice(-1));
    this.#scheduler?.endReports();
    this.#machine.tcp.closeAll();
    this.#file?.close();
    this.dispose();
    this.#startUs = this.#machine.clock.monoUs + restartAfterUs;
    return this.#startUs;
  }

  /** A fast shutdown. */
  leave(): void {
    for (const client of this.#scheduler?.clients ?? []) {
      client.terminate('57P01', 'terminating connection due to administrator command');
    }
    this.#scheduler?.hastenCheckpoint();
    this.run();

    this.hasEnded = true;
    this.dispose();
    this.#machine.processEnded();
    this.#machine.issue({ type: 'record', kind: exitKind, data: {} });
  }

  dispose(): void {
    this.#scheduler = this.#file = undefined;
  }
}
