/** Questions of *Why?* as queries of `/why`. */

export const whyOperation = (transaction: number): string => `operation=${transaction}`;
export const whyMessage = (id: string): string => `message=${id}`;
export const whyViolated = (property: string): string => `violated=${property}`;
export const whySuspected = (peer: number, by: number, tick: number): string => `suspect=${peer}&by=${by}&tick=${tick}`;
export const whyRemoved = (peer: number, by: number, tick: number): string => `removed=${peer}&by=${by}&tick=${tick}`;
