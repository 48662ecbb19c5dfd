/** What the server of a peer and its clients agree on. */

/** `keyExchange.start` → `/v1/key-exchange/start` */
export function pathOf(operation: string): string {
  return `/v1/${operation.replace('.', '/').replaceAll(/[A-Z]/gu, (letter) => `-${letter.toLowerCase()}`)}`;
}

export type Json = Readonly<Record<string, unknown>>;

/** Carries out an operation. Rejects with `OperationRefused`. */
export type Call = <Result = Json>(operation: string, input?: Json, signal?: AbortSignal) => Promise<Result>;

/** How long a caller waits for an operation. A slow line takes long for shards, and each piece has its own time-out. */
export const timeLimitMsOf = (operation: string): number => (operation === 'dataset.distribute' ? 7_200_000 : 120_000);

export const bodyBytesMax: number = 16 * 1_024 * 1_024;
