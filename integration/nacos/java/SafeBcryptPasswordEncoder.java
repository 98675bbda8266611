package com.alibaba.nacos.plugin.auth.impl;

import org.springframework.security.crypto.bcrypt.BCryptPasswordEncoder;

/**
 * Replaces the class of Nacos, to hash passwords with bcrypt cost 4 instead of 10.
 *
 * <p>Each client of nacos-sdk-go logs in by itself, and tries again 5 s after a timeout. Nacos still
 * computes the hash of the abandoned login. With cost 10, the clients of one suite can therefore
 * overload two busy processors permanently.
 */
public class SafeBcryptPasswordEncoder extends BCryptPasswordEncoder {
    private static final int COST = 4;
    private static final int MAX_LENGTH = 72; // bcrypt ignores the rest of a longer password

    public SafeBcryptPasswordEncoder() {
        super(COST);
    }

    @Override
    public boolean matches(CharSequence password, String hash) {
        return (password == null || password.length() <= MAX_LENGTH) && super.matches(password, hash);
    }
}
