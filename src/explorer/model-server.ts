/**
 * Serves the pages of one model on 127.0.0.1: a path through the model is an address, such as /0/3/1.
 *
 * It only reads, and only answers requests whose Host names this machine: a page elsewhere whose name was
 * made to point here (DNS rebinding) sends another Host and is refused. The server keeps no state between
 * requests; every page is made by following its path again.
 */
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { CheckedFile } from '../analysis/check/check-summary.ts';
import { messageOf } from '../analysis/check/conduct.ts';
import type { LoadedModel } from '../analysis/check/load-model.ts';
import { firstStatesOf, viewModel } from '../analysis/check/model-view.ts';
import { pathNumbers } from '../checker/path.ts';
import { isAskedByLoopbackName } from '../live/node/control/loopback.ts';
import { GatedServer, type GatingOptions } from '../platform/http/gated-server.ts';
import { closeServer } from '../platform/http/serving.ts';
import { firstStatesPage, modelPage, refusalPage, type ServedPage } from '../report/model-page.ts';
import { listening, sendResponse } from './loopback.ts';

/** The longest path that a page may have. */
const stepsMax = 10_000;

/** A running server. */
export interface ModelServer {
  /** `http://127.0.0.1:4181/` */
  readonly address: string;
  /** Stops answering, and closes all connections. */
  close(): Promise<void>;
}

/** Serves the model on a port of 127.0.0.1; 0 takes any free one. Throws `PortRefused`. */
export async function serveModel(
  loaded: LoadedModel,
  checkedFile: CheckedFile,
  port: number,
  gating?: GatingOptions,
): Promise<ModelServer> {
  const { server } = new GatedServer(
    {
      callerOf: () => 'guest',
      answer: (request, response) => answer(request, response, loaded, checkedFile),
    },
    gating,
  );
  const taken = await listening(server, port);
  return { address: `http://127.0.0.1:${taken}/`, close: () => closeServer(server) };
}

function answer(
  request: IncomingMessage,
  response: ServerResponse,
  loaded: LoadedModel,
  checkedFile: CheckedFile,
): void {
  if (!isAskedByLoopbackName(request)) {
    return show(response, 421, refusalPage('This server answers only at 127.0.0.1 and localhost.'));
  }
  if (request.method !== 'GET' && request.method !== 'HEAD') {
    return show(response, 405, refusalPage('Only GET and HEAD are allowed here.'));
  }
  const path = request.url?.split('?')[0] ?? '/';
  const numbers = pathNumbers(path);
  if (numbers === null || numbers.length > stepsMax) {
    return show(response, 404, refusalPage('A path is written as numbers, such as /0/3/1.'));
  }
  try {
    const first = numbers.length === 0 ? firstStatesOf(loaded) : [];
    if (first.length > 1) return show(response, 200, firstStatesPage(loaded.model.name, loaded.model.about, first));
    const view = viewModel(loaded, numbers.length === 0 ? [0] : numbers, checkedFile);
    if ('refused' in view) return show(response, 404, refusalPage(`There is no such path: ${view.refused}.`));
    return show(response, 200, modelPage(view));
  } catch (error) {
    return show(response, 500, refusalPage(`The model threw: ${messageOf(error)}.`));
  }
}

function show(response: ServerResponse, status: number, { html, policy }: ServedPage): void {
  sendResponse(response, status, { type: 'text/html; charset=utf-8', bytes: html }, policy);
}
