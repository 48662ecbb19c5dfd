/** The inspector of the own thread, which reads closures, profiles and sets breakpoints. */
import type { Session } from 'node:inspector';

/** Connects to the inspector. Throws in a build of Node without one, where even importing the module fails. */
export function openSession(): Session {
  const session = new (process.getBuiltinModule('node:inspector').Session)();
  session.connect();
  return session;
}

/** A session with the own thread answers at once. A refusal is returned as an error. */
export function tryToAsk<Answer>(session: Session, method: string, parameters: object = {}): Answer | Error {
  let reply: object | undefined;
  session.post(method, parameters, (error, answer) => (reply = error ?? answer));
  return reply as Answer | Error;
}

/** Calls a method of V8's inspector synchronously, and throws its error. */
export function ask<Answer>(session: Session, method: string, parameters: object = {}): Answer {
  const reply = tryToAsk<Answer>(session, method, parameters);
  if (reply instanceof Error) throw reply;
  return reply;
}
