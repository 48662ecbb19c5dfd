/** The real clients of a secure sum, as a graph of their states. Each request is put to each state once. */
import { defineAct, type NodeSignatures } from '../../../../crypto/acts.ts';
import { scenarioSignatures } from '../../../../crypto/scenario-keys.ts';
import { standInPrimitives } from '../../../../crypto/stand-in-primitives.ts';
import { Vault, type VaultEntry } from '../../../../crypto/vault.ts';
import { encode, type Value } from '../../../../kernel/codec.ts';
import { ensureEntry } from '../../../../kernel/collections/maps.ts';
import { drawWord, numberedKey, seedKey, type DrawKey } from '../../../../kernel/draws.ts';
import { toHex } from '../../../../kernel/encoding/bytes.ts';
import { makeNodeId } from '../../../../kernel/ids.ts';
import { BlobStore } from '../../../../kernel/storage/blobs.ts';
import type { VaultCall } from '../../../../kernel/vault.ts';
import {
  contextOf,
  digestOfSum,
  sealedShareBytes,
  survivorsStatement,
  writeSurvivors,
  writeTable,
} from '../../../../protocols/learning/secure-sum/bodies.ts';
import { answerSumRequest, maskVector, type ClientAnswer } from '../../../../protocols/learning/secure-sum/client.ts';
import type { SumStep } from '../../../../protocols/learning/secure-sum/messages.ts';
import type { SecureSumOptions } from '../../../../protocols/learning/secure-sum/options.ts';
import {
  formSumGroups,
  shareHoldersOf,
  type SumGroup,
  type Sum,
} from '../../../../protocols/learning/secure-sum/rules.ts';

/** Seats, as the bits of a number. */
export type Seats = number;

/** The positions of the clients in a bit set. */
export const seatsIn = (seats: Seats): number[] => [0, 1, 2, 3, 4, 5].filter((seat) => (seats >> seat) & 1);
export const seatsText = (seats: Seats): string => `{${seatsIn(seats).join(', ')}}`;

/** Insecure entropy that follows from a key, so that every search meets the same states. */
const seededBytes = (key: DrawKey, length: number): Uint8Array =>
  Uint8Array.from({ length }, (_, index) => drawWord(key, index >> 2) >>> (8 * (index % 4)));

export interface Setting {
  readonly options: SecureSumOptions;
  readonly clients: number;
  /** The first seats are honest, and the others collude. */
  readonly honest: number;
  readonly bug: string;
}

/** A sum whose shares are dealt. Shares are by dealer and then by holder. */
interface Dealt {
  readonly id: number;
  readonly attempt: number;
  readonly context: Uint8Array;
  readonly sealed: Map<number, ReadonlyMap<number, Uint8Array>>;
  readonly plain: Map<number, ReadonlyMap<number, Uint8Array>>;
}

/** A client's vault, and what the server got from it in the present sum. */
export interface Client {
  readonly id: number;
  readonly seat: number;
  readonly entries: readonly VaultEntry[];
  /** Null if it takes no part in the sum. */
  readonly dealt: Dealt | null;
  readonly dealers: Seats;
  readonly isMasked: boolean;
  readonly signed: readonly (readonly [list: Seats, signature: Uint8Array])[];
}

export type Move = { readonly text: string; readonly to: number };

/** What one answer to `unmask` gives away: shares of the seeds and of the pairwise keys of some dealers. */
export type Given = { readonly list: Seats; readonly seeds: Seats; readonly keys: Seats };

/** A client that has advertised keys, or one that has not and so keeps no state of interest. */
export type Advertised = {
  readonly id: string;
  readonly entries: readonly VaultEntry[];
  readonly advert: Uint8Array | null;
};

const round = 1;
const length = 1;
const mask = defineAct('model/mask', (_, vault) => maskVector(vault, round, new BigUint64Array(length)));
const code = { name: 'client', acts: [answerSumRequest, mask] };
const hash = (bytes: Uint8Array): Uint8Array => standInPrimitives.hash('SHA256', bytes);
const absent: Advertised = { id: '', entries: [], advert: null };

export class Clients {
  readonly group: SumGroup;
  readonly #setting: Setting;
  readonly #names: readonly string[];
  readonly #blobs = new BlobStore(hash);
  readonly #signatures: readonly NodeSignatures[];
  readonly #vaults: readonly Vault[];
  readonly #all: Client[] = [];
  readonly #byContent = new Map<string, Client>();
  readonly #adverts = new Map<string, Advertised>();
  readonly #sums = new Map<string, readonly number[]>();
  readonly #moves = new Map<number, readonly Move[]>();
  readonly #answers = new Map<string, Given | null>();
  readonly #bestAnswers = new Map<string, readonly Given[]>();
  /** Entropy depends only on the client and the sum, so that equal histories give equal vaults. */
  #entropy = { sum: 0, draws: 0 };
  #plaintexts: Uint8Array[] = [];

  constructor(setting: Setting) {
    this.#setting = setting;
    this.#names = Array.from({ length: setting.clients }, (_, index) => makeNodeId('client', index));
    this.group = formSumGroups(setting.options, this.#sumOf(1))[0]!;
    this.#signatures = this.group.members.map((name) => scenarioSignatures(standInPrimitives, name));
    this.#vaults = this.#signatures.map(
      (signatures, seat) =>
        new Vault(code, {
          primitives: {
            ...standInPrimitives,
            seal: (...input) => {
              this.#plaintexts.push(input[4]);
              return standInPrimitives.seal(...input);
            },
          },
          blobs: { read: (ref) => this.#blobs.get(ref), write: (bytes) => this.#blobs.put(bytes) },
          signatures: setting.bug === 'trusting' ? { ...signatures, verify: () => true } : signatures,
          random: (bytes) =>
            seededBytes(numberedKey(seedKey(seat, 0), this.#entropy.sum, (this.#entropy.draws += 1)), bytes),
        }),
    );
  }

  client(id: number): Client {
    return this.#all[id]!;
  }

  #sumOf(attempt: number): Sum {
    return { round, attempt, clients: this.#names, length, about: {} };
  }

  #intern(client: Omit<Client, 'id'>): Client {
    const content = toHex(hash(encode({ ...client, dealt: client.dealt?.id ?? null })));
    return ensureEntry(
      this.#byContent,
      content,
      () => this.#all[this.#all.push({ ...client, id: this.#all.length }) - 1]!,
    );
  }

  /** Undefined if the vault refuses. */
  #run(
    seat: number,
    entries: readonly VaultEntry[],
    call: VaultCall,
  ): { result: Value; entries: readonly VaultEntry[] } | undefined {
    const vault = this.#vaults[seat]!;
    vault.load(entries);
    const event = vault.run({ type: 'vault', ticket: 0, calls: [call] });
    return event.type === 'vaultDone' ? { result: event.results[0]!, entries: vault.entries() } : undefined;
  }

  #ask(seat: number, entries: readonly VaultEntry[], attempt: number, step: SumStep, bytes: Uint8Array) {
    const request = { kind: 'SumAsked', round, attempt, step, body: this.#blobs.put(bytes) } as const;
    const input = { options: this.#setting.options, self: this.group.members[seat]!, length, request };
    const done = this.#run(seat, entries, answerSumRequest.call(input));
    const answer = done?.result as ClientAnswer;
    return done && { entries: done.entries, bytes: this.#blobs.get(answer.body), revealed: answer.revealed };
  }

  /** Asks for fresh keys in the sum of this number. Without an `id`, the client has an empty vault. */
  advertise(seat: number, id: number | undefined, sum: number, attempt: number, restarts: boolean): Advertised {
    return ensureEntry(this.#adverts, `${seat} ${id} ${sum} ${attempt} ${restarts}`, () => {
      const before = id === undefined ? [] : this.client(id).entries;
      const kept = before.filter(({ keep }) => !restarts || (keep === 'disk' && this.#setting.bug !== 'forgetful'));
      this.#entropy = { sum, draws: 0 };
      const done = this.#ask(seat, kept, attempt, 'keys', encode(this.#sumOf(attempt)));
      if (done === undefined || this.#entropy.draws === 0) return absent;
      return { id: toHex(hash(encode(done.entries))), entries: done.entries, advert: done.bytes };
    });
  }

  /** Publishes the keys, and lets every client deal. Gives the honest ones. */
  deal(honest: readonly Advertised[], sum: number, attempt: number): readonly number[] {
    return ensureEntry(this.#sums, `${sum} ${attempt} ${honest.map(({ id }) => id).join()}`, () => {
      const { options } = this.#setting;
      const all = this.group.members.map(
        (_, seat) => honest[seat] ?? this.advertise(seat, undefined, sum, attempt, false),
      );
      const table = writeTable(
        new Map(all.flatMap(({ advert }, seat) => (advert === null ? [] : [[seat, advert] as const]))),
      );
      const context = this.#vaults[0]!.transact((vault) =>
        contextOf(vault, digestOfSum(vault, options, this.#sumOf(attempt)), table),
      );
      const dealt: Dealt = { id: this.#sums.size, attempt, context, sealed: new Map(), plain: new Map() };
      const size = sealedShareBytes(options, this.group);
      return all
        .map(({ entries }, seat) => {
          this.#entropy = { sum, draws: 100 };
          this.#plaintexts = [];
          const done = this.#ask(seat, entries, attempt, 'shares', table);
          const begun = { seat, dealers: 0, isMasked: false, signed: [] };
          if (done === undefined) return this.#intern({ ...begun, entries: [], dealt: null }).id;
          const holders = shareHoldersOf(this.group, seat).filter((holder) => all[holder]!.advert !== null);
          dealt.sealed.set(
            seat,
            new Map(holders.map((holder, index) => [holder, done.bytes.slice(index * size, (index + 1) * size)])),
          );
          dealt.plain.set(seat, new Map(holders.map((holder, index) => [holder, this.#plaintexts[index]!])));
          return this.#intern({ ...begun, entries: done.entries, dealt }).id;
        })
        .slice(0, honest.length);
    });
  }

  /** The requests that change a client: of all inboxes, all lists of survivors, and the one to mask. */
  movesOf(id: number): readonly Move[] {
    return ensureEntry(this.#moves, id, () => {
      const { id: _, ...client } = this.client(id);
      const { seat, entries, dealt, signed } = client;
      if (dealt === null) return [];
      const moves: Move[] = [];
      const add = (text: string, changes: Partial<Client>): void => {
        const to = this.#intern({ ...client, ...changes }).id;
        if (to !== id) moves.push({ text: `client ${seat} ${text}`, to });
      };
      const shares = new Map(
        [...dealt.sealed].flatMap(([dealer, sealed]) => (sealed.has(seat) ? [[dealer, sealed.get(seat)!]] : [])),
      );
      const masked = this.#run(seat, entries, mask.call({}));
      if (masked) add('masks its update', { entries: masked.entries, isMasked: true });
      for (let seats = 0; seats < 1 << this.#setting.clients; seats += 1) {
        const inbox = new Map([...shares].filter(([dealer]) => (seats >> dealer) & 1));
        const received =
          inbox.size === seatsIn(seats).length && this.#ask(seat, entries, dealt.attempt, 'deliver', writeTable(inbox));
        if (received) add(`gets the shares of ${seatsText(seats)}`, { entries: received.entries, dealers: seats });
        if (signed.some(([list]) => list === seats)) continue;
        const confirmed = this.#ask(seat, entries, dealt.attempt, 'confirm', writeSurvivors(seatsIn(seats)));
        if (!confirmed) continue;
        add(`signs the survivors ${seatsText(seats)}`, {
          entries: confirmed.entries,
          signed: [...signed, [seats, confirmed.bytes]],
        });
      }
      return moves;
    });
  }

  /**
   * What a client gives for any subset of the signatures that the server has. Colluders sign any list that the server
   * asks for.
   */
  answersOf(client: Client, honest: readonly Client[]): readonly Given[] {
    const list = client.signed.at(-1)?.[0];
    if (list === undefined) return [];
    const rows = honest.map(({ signed }) => signed.find(([other]) => other === list) ?? signed[0]);
    return ensureEntry(this.#bestAnswers, `${client.id} ${rows.map((row) => row?.[0]).join()}`, () => {
      const statement = survivorsStatement(client.dealt!.context, seatsIn(list));
      const all = this.#signatures.map(({ sign }, seat) =>
        seat < honest.length ? rows[seat] : ([list, sign(statement)] as const),
      );
      const answers = Array.from({ length: 1 << all.length }, (_, seats) =>
        seatsIn(seats).filter((seat) => all[seat] !== undefined),
      ).map((seats) =>
        ensureEntry(this.#answers, `${client.id} ${seats.map((seat) => `${seat}:${all[seat]![0]}`).join()}`, () =>
          this.#reveal(client, new Map(seats.map((seat) => [seat, all[seat]![1]]))),
        ),
      );
      return [
        ...new Map(
          answers.flatMap((given) => (given === null ? [] : [[JSON.stringify(given), given] as const])),
        ).values(),
      ];
    });
  }

  /** Shares are recognised by their bytes. LightSecAgg adds its shares up, so only their list is known. */
  #reveal({ seat, entries, dealt }: Client, signatures: ReadonlyMap<number, Uint8Array>): Given | null {
    const done = this.#ask(seat, entries, dealt!.attempt, 'unmask', writeTable(signatures));
    if (done === undefined) return null;
    const answer = toHex(done.bytes);
    const seatsWhere = (test: (seat: number) => boolean): Seats =>
      this.group.members.reduce((seats, _, other) => seats | (Number(test(other)) << other), 0);
    const halves = (from: number): Seats =>
      seatsWhere((dealer) => {
        const share = dealt!.plain.get(dealer)?.get(seat);
        return share?.length === 64 && answer.includes(toHex(share.subarray(from, from + 32)));
      });
    const list = seatsWhere((other) => done.revealed!.survivors.includes(this.group.members[other]!));
    return { list, seeds: halves(0), keys: halves(32) };
  }
}
