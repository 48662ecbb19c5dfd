/** The functions of the mesh, with the form of a step that earlier programs pass. */
import * as couriers from '../actors/mesh/couriers.ts';
import * as flooding from '../actors/mesh/flooding.ts';
import * as receiving from '../actors/mesh/receiving.ts';
import * as phoneStep from '../actors/mesh/step.ts';
import * as sync from '../actors/mesh/sync.ts';
import * as workload from '../actors/mesh/workload.ts';
import type { IssuedCommand } from '../authoring/actors/define.ts';
import { Step } from '../kernel/step.ts';
import type { Micros } from '../kernel/time.ts';

export interface Turn {
  readonly phone: phoneStep.Phone;
  readonly commands: IssuedCommand[];
  readonly now: Micros;
  readonly nowMs: number;
}

function withTurn<Rest extends unknown[], Result>(take: (step: phoneStep.PhoneStep, ...rest: Rest) => Result) {
  return ({ phone, commands, now, nowMs }: Turn, ...rest: Rest): Result =>
    take(new Step(phone, { mono: now, at: nowMs * 1_000 }, commands), ...rest);
}

export const refuse = withTurn((step, reason: string) => step.reject(reason));

export const ownId = withTurn(phoneStep.ownId);
export const transmit = withTurn(phoneStep.transmit);
export const neighbourOf = withTurn(phoneStep.neighbourOf);
export const changeNeighbour = withTurn(phoneStep.changeNeighbour);
export const admits = withTurn(phoneStep.admits);
export const check = withTurn(phoneStep.check);

export const store = withTurn(couriers.store);
export const carry = withTurn(couriers.carry);
export const handOver = withTurn(couriers.handOver);
export const receiptPacket = withTurn(couriers.receiptPacket);
export const takeReceipt = withTurn(couriers.takeReceipt);
export const attempt = withTurn(couriers.attempt);
export const retry = withTurn(couriers.retry);

export const flood = withTurn(flooding.flood);
export const queueRelay = withTurn(flooding.queueRelay);
export const onwardTtl = withTurn(flooding.onwardTtl);
export const takeFlood = withTurn(flooding.takeFlood);
export const noteDuplicate = withTurn(flooding.noteDuplicate);
export const sendRelays = withTurn(flooding.sendRelays);

export const receiveFrame = withTurn(receiving.receiveFrame);
export const keepPost = withTurn(receiving.keepPost);
export const takeChecked = withTurn(receiving.takeChecked);
export const finishShowing = withTurn(receiving.finishShowing);

export const forgetExpired = withTurn(sync.forgetExpired);
export const requestSync = withTurn(sync.requestSync);
export const answerSync = withTurn(sync.answerSync);

export const writeNext = withTurn(workload.writeNext);
export const sendWritten = withTurn(workload.sendWritten);
