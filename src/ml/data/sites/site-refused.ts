/** The refusal of a site's data, in two parts: what other nodes may hear, and what only the site's owner may. */

/** The message quotes only the scenario. `detail` may quote the data or the names of their files. */
export class SiteRefused extends Error {
  static override readonly name = 'SiteRefused';
  override readonly name = 'SiteRefused';
  readonly detail: string;

  constructor(message: string, detail: string = '') {
    super(message);
    this.detail = detail;
  }
}
