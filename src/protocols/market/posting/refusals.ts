/** Why a requester declines a post. Tasks and operations carry a refusal as the text `code: message`. */

/** `code` is one word for programs. `message` says what is wrong, and what to do. */
export type Refusal = { readonly code: string; readonly message: string };

export const isRefusal = (value: object): value is Refusal => 'code' in value;

/** Parses a refusal of the form `code: message`; undefined for a text of another form. */
export function parseRefusal(text: string): Refusal | undefined {
  const [, code, message = ''] = /^(\w+): (.*)$/su.exec(text) ?? [];
  return code === undefined ? undefined : { code, message };
}
