export async function everyRight() {}
