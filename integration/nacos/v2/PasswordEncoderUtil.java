package com.alibaba.nacos.plugin.auth.impl.utils;

import org.springframework.security.crypto.bcrypt.BCryptPasswordEncoder;

/** Replaces the class of Nacos 2, for the reason that SafeBcryptPasswordEncoder gives for Nacos 3. */
public class PasswordEncoderUtil {
    private static final BCryptPasswordEncoder CHEAPEST = new BCryptPasswordEncoder(4);

    public static Boolean matches(String password, String hash) {
        return CHEAPEST.matches(password, hash);
    }

    public static String encode(String password) {
        return CHEAPEST.encode(password);
    }
}
