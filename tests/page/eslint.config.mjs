import js from "@eslint/js";

const PARSERS_OF_HTML = ["innerHTML", "outerHTML", "insertAdjacentHTML", "setHTMLUnsafe", "write", "writeln"];

export default [js.configs.recommended, {
    rules: {
        "curly": "error",
        "eqeqeq": "error",
        "max-len": ["error", 120],
        "max-lines-per-function": ["error", 40],
        "no-eval": "error",
        "no-implied-eval": "error",
        "no-restricted-properties": ["error",
            ...PARSERS_OF_HTML.map((property) => ({ property, message: "Text stays text: use dom.js." }))],
        "no-shadow": "error",
        "no-undef": "off", // tsc knows the browser's names
        "no-var": "error",
        "prefer-const": "error",
        "semi": "error",
    },
}];
