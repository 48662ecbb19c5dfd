/** The stack as V8's call sites, which costs less than its text. */

const keepSites = (_: Error, sites: NodeJS.CallSite[]): NodeJS.CallSite[] => sites;

function keepingSites<Result>(sitesMax: number, work: () => Result): Result {
  const { prepareStackTrace, stackTraceLimit } = Error;
  Object.assign(Error, { prepareStackTrace: keepSites, stackTraceLimit: sitesMax });
  try {
    return work();
  } finally {
    Object.assign(Error, { prepareStackTrace, stackTraceLimit });
  }
}

/** Captures the stack of the caller. The function that it returns makes the sites when they are first needed. */
export function captureSites(sitesMax: number): () => readonly NodeJS.CallSite[] {
  const holder: { stack?: readonly NodeJS.CallSite[] } = {};
  let sites: readonly NodeJS.CallSite[] | undefined;
  keepingSites(sitesMax, () => Error.captureStackTrace(holder, captureSites));
  return () => (sites ??= keepingSites(sitesMax, () => holder.stack!));
}
